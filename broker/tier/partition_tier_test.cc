#include "broker/tier/partition_tier.h"

#include <gmock/gmock.h>

#include "broker/tier/testing/tiered_nodes.h"
#include "metadata/records.h"

namespace barnabas::tier {
namespace {

// Node `b` is a new follower, which waits for the producer state of the tiered records.
class NewTieredReplica : public TieredNodes {
 protected:
  void SetUp() override {
    ASSERT_EQ(a.produce({.producer = 7, .sequence = 0}, 1)->base_offset, Offset{0});
    produce_records(15);
    tier_all(a);
    ASSERT_EQ(a.produce({.producer = 7, .sequence = 1}, 1)->base_offset, Offset{16});
    replicate(a, b);
    ASSERT_EQ(TierSource(b.partition).work().lacks_producers_below, Offset{16});

    proto::Decision decision;
    proto::Topic* created = decision.add_records()->mutable_topic();
    created->set_name("t");
    created->set_id(topic_id.bytes());
    proto::Partition* record = decision.add_records()->mutable_partition();
    record->set_topic_id(topic_id.bytes());
    record->add_replicas(1);
    record->add_in_sync(1);
    record->add_directories(Uuid::make(*random).bytes());
    record->set_leader(1);
    cluster_.apply(LogIndex{1}, decision);
  }

  // Returns the key of the object.
  std::string damage_newest_snapshot() {
    const proto::TierObject& newest = *manifest->objects().rbegin();
    const std::string key = key_of(*manifest, newest);
    char& byte = bucket.objects.at(key).at(newest.record_bytes());
    byte = static_cast<char>(byte ^ 1);
    return key;
  }
  // Starts the job that is due, without running it.
  void advance_tier() {
    cluster_.amend(id_) = image;
    proto::ChangeTiers message;
    tier_->advance(cluster_, TierSource(b.partition), message);
  }
  // The detail of tiered_object_damaged, after the job that is due.
  std::string reported() {
    advance_tier();
    run();
    advance_tier();
    EXPECT_EQ(TierSource(b.partition).work().lacks_producers_below, kNoOffset);
    return tier_->damage();
  }

  const TopicPartition id_{topic_id, PartitionIndex{0}};
  const std::string cluster_id_ = "cluster";
  metadata::Image cluster_;
  Copiers copiers_{std::vector<Executor*>{&a.loop}, a.loop, [] {}};
  TierContext context_{partition::kOther,
                       limits,
                       cluster_id_,
                       &store,
                       loader,
                       copiers_,
                       a.loop.clock(),
                       *random,
                       [](const TopicPartition&) {}};
  const std::shared_ptr<PartitionTier> tier_ = std::make_shared<PartitionTier>(context_, id_);
};

TEST_F(NewTieredReplica, ReportsNothingWithASoundSnapshot) { EXPECT_EQ(reported(), ""); }

TEST_F(NewTieredReplica, ReportsOlderProducerStateUntilTheRecordsAreTrimmed) {
  const std::string key = damage_newest_snapshot();
  EXPECT_THAT(reported(), testing::HasSubstr("stored twice"));
  EXPECT_THAT(reported(), testing::HasSubstr(key));
  commit_start(Offset{16});
  EXPECT_EQ(reported(), "");
}

TEST_F(NewTieredReplica, ReportsOlderProducerStateForOneHour) {
  damage_newest_snapshot();
  EXPECT_NE(reported(), "");
  run(std::chrono::minutes(59));
  EXPECT_NE(reported(), "");
  run(std::chrono::minutes(1));
  EXPECT_EQ(reported(), "");
}

TEST_F(NewTieredReplica, ReportsOlderProducerStateAfterAnElectionDuringTheRead) {
  damage_newest_snapshot();
  advance_tier();
  image.leader_epoch = image.leader_epoch.next();
  EXPECT_THAT(reported(), testing::HasSubstr("stored twice"));
}

}  // namespace
}  // namespace barnabas::tier
