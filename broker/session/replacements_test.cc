#include "broker/session/replacements.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "broker/session/metadata_follower.h"
#include "metadata/rules/leader_check.h"
#include "proto/session.pb.h"

namespace barnabas::broker {
namespace {

// Broker 1 leads both partitions of a topic, and is then cut off. `quorum_` goes on.
class ReplacementsTest : public ::testing::Test {
 protected:
  ReplacementsTest() {
    proto::Decision first;
    first.add_records()->mutable_tenure()->set_id(Uuid({7}).bytes());
    for (int id : {1, 2, 3}) {
      proto::RegisterBroker& broker = *first.add_records()->mutable_register_broker();
      broker.set_id(id);
      broker.set_incarnation(Uuid({8}).bytes());
      set_fenced(first, id, false);
    }
    proto::Topic& topic = *first.add_records()->mutable_topic();
    topic.set_name("t");
    topic.set_id(topic_.bytes());
    for (int index : {0, 1}) {
      proto::Partition& partition = *first.add_records()->mutable_partition();
      partition.set_topic_id(topic_.bytes());
      partition.set_index(index);
      partition.set_leader(1);
      for (int id : {1, 2, 3}) {
        partition.add_replicas(id);
        partition.add_in_sync(id);
        partition.add_directories(Uuid({9}).bytes());
      }
    }
    commit(first);
    catch_up();
  }

  static void set_fenced(proto::Decision& decision, int id, bool fenced) {
    proto::BrokerChange& change = *decision.add_records()->mutable_broker_change();
    change.set_id(id);
    change.set_epoch(1);
    change.set_fenced(fenced);
  }
  void commit(const proto::Decision& decision) {
    quorum_.apply(quorum_.index().next(), decision);
    log_.emplace_back().set_index(quorum_.index().value());
    *log_.back().mutable_decision() = decision;
  }
  void fence_broker_1() {
    proto::Decision decision;
    set_fenced(decision, 1, true);
    commit(decision);
  }
  void elect(int index, int leader, const std::vector<int>& in_sync,
             const std::vector<int>& eligible = {}) {
    const metadata::PartitionImage& now = *quorum_.partition(id(index));
    proto::Decision decision;
    proto::PartitionChange& change = *decision.add_records()->mutable_partition_change();
    change.set_topic_id(topic_.bytes());
    change.set_index(index);
    change.set_partition_epoch(now.partition_epoch.next().value());
    change.set_leader_epoch(now.leader_epoch.next().value());
    change.set_leader(leader);
    change.mutable_in_sync()->mutable_ids()->Add(in_sync.begin(), in_sync.end());
    change.mutable_eligible()->mutable_ids()->Add(eligible.begin(), eligible.end());
    commit(decision);
  }
  void catch_up(size_t entries = SIZE_MAX) {
    for (size_t i = 0; i < log_.size() && i < entries; ++i) {
      EXPECT_TRUE(follower_.apply(log_[i]).ok());
    }
  }
  proto::LeaderCheck question() const {
    proto::LeaderCheck check;
    check.set_broker(1);
    check.set_epoch(1);
    check.set_known(follower_.applied().value());
    metadata::write_tenure(follower_.image().history().newest(), *check.mutable_seen());
    add_led_partitions(follower_.image(), BrokerId{1}, check);
    return check;
  }
  // Returns the number of partitions that the broker resigns.
  size_t ask(const metadata::Image& other) {
    return follower_.learn(BrokerId{1}, metadata::answer_leader_check(other, question()))
        .partitions.size();
  }
  metadata::TopicPartition id(int index) const { return {topic_, PartitionIndex{index}}; }
  int acting_leader(int index) const {
    return follower_.acting_image().partition(id(index))->leader.value();
  }
  metadata::Image shown() const {
    metadata::Image out;
    follower_.with_image([&](const metadata::Image& image) { out = image; });
    return out;
  }

  const Uuid topic_ = Uuid({5});
  metadata::Image quorum_;
  std::vector<proto::Committed> log_;
  MetadataFollower follower_;
};

TEST_F(ReplacementsTest, S107_ReplicasGoIdleAndClientsSeeTheSuccessor) {
  const uint64_t hash = follower_.image().hash();
  fence_broker_1();
  elect(0, 2, {2, 3});
  EXPECT_EQ(ask(quorum_), 1U);
  EXPECT_EQ(acting_leader(0), -1);
  EXPECT_EQ(follower_.acting_image().partition(id(0))->leader_epoch, LeaderEpoch{0});
  EXPECT_EQ(acting_leader(1), 1);
  EXPECT_EQ(shown().partition(id(0))->leader, BrokerId{2});
  EXPECT_EQ(shown().partition(id(0))->leader_epoch, LeaderEpoch{1});
  EXPECT_FALSE(shown().partition(id(0))->is_in_sync(BrokerId{1}));
  EXPECT_EQ(follower_.image().hash(), hash);
}

TEST_F(ReplacementsTest, TheBrokerIsListedWhileItLeadsAnyPartition) {
  fence_broker_1();
  elect(0, 2, {2, 3});
  ask(quorum_);
  EXPECT_FALSE(shown().broker(BrokerId{1})->fenced);
  elect(1, 2, {2, 3});
  ask(quorum_);
  EXPECT_TRUE(shown().broker(BrokerId{1})->fenced);
}

TEST_F(ReplacementsTest, ALaterSuccessorIsShownAndAnOlderProofIsIgnored) {
  elect(0, 2, {2, 3});
  const metadata::Image older = quorum_;
  ask(older);
  elect(0, 3, {3});
  EXPECT_EQ(ask(quorum_), 0U);
  ask(older);
  EXPECT_EQ(shown().partition(id(0))->leader, BrokerId{3});
}

TEST_F(ReplacementsTest, S107_APartitionThatWaitsForThisBrokerIsStillServed) {
  fence_broker_1();
  elect(0, -1, {}, {1});
  elect(1, -1, {}, {2, 3});
  EXPECT_EQ(ask(quorum_), 1U);
  EXPECT_EQ(acting_leader(0), 1);
  EXPECT_EQ(acting_leader(1), -1);
}

TEST_F(ReplacementsTest, S107_AnImageOfAnotherHistoryProvesNothing) {
  elect(0, 2, {2, 3});
  proto::LeaderCheck check = question();
  check.mutable_seen()->set_id(Uuid({6}).bytes());
  EXPECT_EQ(metadata::answer_leader_check(quorum_, check).ByteSizeLong(), 0U);
  EXPECT_EQ(ask(follower_.image()), 0U);
}

TEST_F(ReplacementsTest, AnotherProcessWithThisIdIsNotNamedAsTheLeader) {
  proto::Decision twin;
  twin.add_records()->mutable_register_broker()->set_id(1);
  twin.mutable_records(0)->mutable_register_broker()->set_incarnation(Uuid({4}).bytes());
  commit(twin);
  elect(0, 1, {1});
  EXPECT_EQ(ask(quorum_), 1U);
  EXPECT_EQ(shown().partition(id(0))->leader, kNoBroker);
}

TEST_F(ReplacementsTest, ADeletedTopicEndsItsLeaderships) {
  proto::Decision deletion;
  deletion.add_records()->mutable_remove_topic()->set_id(topic_.bytes());
  commit(deletion);
  EXPECT_EQ(ask(quorum_), 2U);
  catch_up();
  EXPECT_TRUE(follower_.replacements().empty());
}

TEST_F(ReplacementsTest, S107_TheReplicaStaysIdleUntilTheOwnImageEndsItsEpoch) {
  fence_broker_1();
  elect(0, 2, {2, 3});
  elect(0, 1, {1, 2, 3});
  metadata::Image before_the_return;
  for (size_t i = 0; i < 3; ++i)
    before_the_return.apply(LogIndex{log_[i].index()}, log_[i].decision());
  ask(before_the_return);
  follower_.attached();
  catch_up(2);
  EXPECT_EQ(acting_leader(0), -1);
  catch_up();
  EXPECT_EQ(acting_leader(0), 1);
  EXPECT_EQ(shown().hash(), quorum_.hash());
}

TEST_F(ReplacementsTest, MalformedEntriesAreSkipped) {
  elect(0, 2, {2, 3});
  proto::LeaderCheck check = question();
  check.mutable_led(1)->set_topic_id("short");
  proto::LeaderCheckAnswer answer = metadata::answer_leader_check(quorum_, check);
  ASSERT_EQ(answer.replaced_size(), 1);
  answer.add_replaced()->set_topic_id("short");
  answer.add_replaced()->set_topic_id(topic_.bytes());
  answer.mutable_replaced(2)->set_index(-1);
  EXPECT_EQ(follower_.learn(BrokerId{1}, answer).partitions.size(), 1U);
}

}  // namespace
}  // namespace barnabas::broker
