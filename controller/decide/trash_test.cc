#include "controller/decide/topics/trash.h"

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "common/topic_names.h"
#include "controller/decide/dropped_copies.h"
#include "controller/decide/features.h"
#include "controller/decide/retire_broker.h"
#include "controller/decide/testing/cluster.h"
#include "controller/decide/topics/delete_topics.h"
#include "metadata/records.h"
#include "metadata/rules/trash.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::controller {
namespace {

class Trash : public ::testing::Test {
 protected:
  class StoppedClock final : public Clock {
   public:
    Instant now() const override { return {}; }
    WallTime wall() const override { return WallTime(std::chrono::milliseconds(1000)); }
  };

  void begin() {
    cluster_.finalize();
    for (const int32_t broker : {1, 2, 3}) cluster_.start(broker);
    cluster_.create("t", {{1, 2}}, {{"retention.ms", "5"}});
    id_ = cluster_.id("t").topic;
  }
  ~Trash() override { EXPECT_EQ(cluster_.broken(), ""); }

  // Returns the grace period.
  int64_t delete_topic(const std::string& name, bool purge = false) {
    proto::DeleteTopicsRequest request;
    request.add_topics()->set_name(name);
    request.set_purge(purge);
    const auto decided = decide_delete_topics(cluster_.image(), request, cluster_.limits, &clock_);
    cluster_.commit(decided.decision);
    EXPECT_EQ(cluster_.image().topic_by_name(name), nullptr);
    const int64_t until = decided.answer.topics(0).kept_until_ms();
    return until == 0 ? 0 : until - 1000;
  }
  DecidedOrRefused<proto::UndeleteTopicAnswer> undelete(const std::string& new_name = "") {
    proto::UndeleteTopicRequest request;
    request.set_name("t");
    request.set_new_name(new_name);
    auto decided = decide_undelete_topic(cluster_.image(), request, cluster_.limits, &clock_);
    cluster_.commit(decided.decision);
    return decided;
  }
  DecidedOrRefused<proto::UndeleteTopicAnswer> replace(const std::string& name,
                                                       const std::string& id = "") {
    proto::UndeleteTopicRequest request;
    request.set_name(name);
    request.set_id(id);
    request.set_replace(true);
    auto decided = decide_undelete_topic(cluster_.image(), request, cluster_.limits, &clock_);
    cluster_.commit(decided.decision);
    return decided;
  }
  // Deletes the offsets topic and creates it again. Returns the id of the deleted one.
  Uuid recreate_offsets(const std::map<std::string, std::string>& configs = {}) {
    cluster_.create(kOffsetsTopic, {{1, 2}}, {{"segment.ms", "5000"}});
    const Uuid old = cluster_.id(kOffsetsTopic).topic;
    delete_topic(kOffsetsTopic);
    cluster_.create(kOffsetsTopic, {{3}}, configs);
    return old;
  }
  void drop_copy(int32_t broker) {
    proto::Heartbeat heartbeat;
    heartbeat.add_dropped_copies()->set_topic_id(id_.bytes());
    cluster_.commit(decide_dropped_copies(cluster_.image(),
                                          {BrokerId{broker}, cluster_.epoch(broker)},
                                          heartbeat.dropped_copies(), cluster_.limits));
  }

  Cluster cluster_;
  StoppedClock clock_;
  Uuid id_;
};

TEST_F(Trash, AnUndeleteRestoresTheIdAndTheSettingsInANewLeaderEpoch) {
  begin();
  const LeaderEpoch epoch = cluster_.partition("t").leader_epoch;
  EXPECT_EQ(delete_topic("t"), 3'600'000);
  cluster_.create("t", {{3}});
  EXPECT_EQ(undelete().failure.code, ErrorCode::kTopicAlreadyExists);
  EXPECT_EQ(undelete("__consumer_offsets").failure.code, ErrorCode::kInvalidTopicException);
  ASSERT_EQ(undelete("u").failure.message, "");
  EXPECT_EQ(cluster_.id("u").topic, id_);
  EXPECT_EQ(metadata::topic_settings(cluster_.image(), "u").retention_ms, 5);
  EXPECT_NE(metadata::topic_settings(cluster_.image(), "t").retention_ms, 5);
  const metadata::PartitionImage& state = cluster_.partition("u");
  EXPECT_EQ(state.leader, BrokerId{1});
  EXPECT_GT(state.leader_epoch, epoch);
  EXPECT_EQ(state.undeleted_epoch, state.leader_epoch);
  EXPECT_EQ(undelete("v").failure.code, ErrorCode::kUnknownTopicOrPartition);
}

TEST_F(Trash, AnInternalTopicTradesPlacesWithItsNamesakeOnce) {
  begin();
  const Uuid old = recreate_offsets();
  const Uuid namesake = cluster_.id(kOffsetsTopic).topic;
  const auto decided = replace(kOffsetsTopic);
  ASSERT_EQ(decided.failure.message, "");
  EXPECT_EQ(decided.answer.replaced().id(), namesake.bytes());
  EXPECT_EQ(cluster_.id(kOffsetsTopic).topic, old);
  EXPECT_EQ(metadata::topic_settings(cluster_.image(), kOffsetsTopic).segment_ms, 5000);
  EXPECT_NE(cluster_.image().trashed(namesake), nullptr);

  EXPECT_EQ(replace(kOffsetsTopic).failure.code, ErrorCode::kInvalidRequest);
  EXPECT_EQ(replace(kOffsetsTopic, namesake.bytes()).failure.message, "");
  EXPECT_EQ(cluster_.id(kOffsetsTopic).topic, namesake);
}

TEST_F(Trash, AReplacementObeysTheGuardsOfADeletion) {
  begin();
  delete_topic("t");
  cluster_.create("t", {{3}});
  EXPECT_EQ(replace("t").failure.code, ErrorCode::kInvalidRequest);
  recreate_offsets({{"deletion.protection.enable", "true"}});
  EXPECT_EQ(replace(kOffsetsTopic).failure.code, ErrorCode::kPolicyViolation);
  cluster_.limits.may_delete_topics = false;
  EXPECT_EQ(replace(kOffsetsTopic).failure.code, ErrorCode::kTopicDeletionDisabled);
  EXPECT_EQ(cluster_.image().trash().size(), 2U);
}

TEST_F(Trash, AnExplicitDelaySetsTheGracePeriod) {
  begin();
  cluster_.set_config(proto::RESOURCE_BROKER, "", "log.segment.delete.delay.ms", "7");
  cluster_.create("own", {{1}}, {{"file.delete.delay.ms", "90000"}});
  cluster_.create("copied", {{1}}, {{"file.delete.delay.ms", "60000"}});
  cluster_.create("off", {{1}}, {{"file.delete.delay.ms", "0"}});
  cluster_.create("purged", {{1}});
  EXPECT_EQ(delete_topic("t"), 7);
  EXPECT_EQ(delete_topic("own"), 90'000);
  EXPECT_EQ(delete_topic("copied"), 3'600'000);
  EXPECT_EQ(delete_topic("off"), 0);
  EXPECT_EQ(delete_topic("purged", /*purge=*/true), 0);
  EXPECT_EQ(cluster_.image().trash().size(), 3U);
}

TEST_F(Trash, APurgeRemovesEveryTopicOfTheNameUnlessDeletionIsDisabled) {
  begin();
  delete_topic("t");
  cluster_.create("t", {{3}});
  delete_topic("t");
  proto::PurgeTopicsRequest request;
  request.add_topics()->set_name("t");
  const Failure disabled{ErrorCode::kTopicDeletionDisabled, "disabled"};
  EXPECT_TRUE(decide_purge_topics(cluster_.image(), request, disabled).decision.records().empty());
  cluster_.commit(decide_purge_topics(cluster_.image(), request, {}).decision);
  EXPECT_TRUE(cluster_.image().trash().empty());
}

TEST_F(Trash, TheOldestTopicMakesRoom) {
  begin();
  delete_topic("t");
  proto::Decision creation;
  proto::DeleteTopicsRequest deletion;
  for (size_t i = 0; i < metadata::kMaxTrashedTopics; ++i) {
    proto::Topic& topic = *creation.add_records()->mutable_topic();
    topic.set_name(absl::StrCat("later-", i));
    topic.set_id(Uuid::make(cluster_.random()).bytes());
    proto::Partition& partition = *creation.add_records()->mutable_partition();
    partition = metadata::partition_record({id_, PartitionIndex{0}},
                                           cluster_.image().trashed(id_)->topic.partitions[0]);
    partition.set_topic_id(topic.id());
    partition.set_leader(1);
    deletion.add_topics()->set_name(topic.name());
  }
  cluster_.commit(creation);
  cluster_.commit(
      decide_delete_topics(cluster_.image(), deletion, cluster_.limits, &clock_).decision);
  EXPECT_EQ(cluster_.image().trash().size(), metadata::kMaxTrashedTopics);
  EXPECT_EQ(cluster_.image().trashed(id_), nullptr);
}

TEST_F(Trash, S70_AWipedCopyDoesNotLeadAfterTheUndelete) {
  begin();
  delete_topic("t");
  cluster_.fence(1);
  cluster_.start(1, {.wiped = true});
  ASSERT_EQ(undelete().failure.message, "");
  EXPECT_EQ(cluster_.partition("t").in_sync, brokers({2}));
}

TEST_F(Trash, ADroppedCopyLeavesTheIsrAndTheLastOnePurgesTheTopic) {
  begin();
  delete_topic("t");
  drop_copy(1);
  EXPECT_EQ(cluster_.image().trashed(id_)->topic.partitions[0].in_sync, brokers({2}));
  drop_copy(2);
  EXPECT_TRUE(cluster_.image().trash().empty());
}

TEST_F(Trash, ABrokerCanLeaveAndAnotherTakesItsReplica) {
  begin();
  delete_topic("t");
  cluster_.fence(1);
  proto::UnregisterBrokerRequest request;
  request.set_broker(1);
  cluster_.commit(decide_unregister_broker(cluster_.image(), request).decision);
  ASSERT_EQ(cluster_.image().broker(BrokerId{1}), nullptr);
  EXPECT_EQ(undelete().answer.lost_partitions(), 0);
  EXPECT_EQ(cluster_.partition("t").replicas, brokers({2, 3}));
  EXPECT_EQ(cluster_.partition("t").in_sync, brokers({2}));
}

}  // namespace
}  // namespace barnabas::controller
