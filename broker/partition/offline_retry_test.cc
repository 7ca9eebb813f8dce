// Offline replicas come back without a restart (S108).

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "broker/partition/retry_schedule.h"
#include "broker/partition/shell/locked_replica.h"
#include "broker/partition/testing/one_broker.h"
#include "proto/session.pb.h"

namespace barnabas::partition {
namespace {

using kafka::ErrorCode;
using std::chrono::seconds;
using ::testing::HasSubstr;

TEST(RetrySchedule, DelaysGrowWithAttemptsAndRelapsesUpToTheirLimits) {
  const TopicPartition id{Uuid({1}), PartitionIndex{0}};
  RetrySchedule schedule;
  Instant now{};
  const auto fail = [&] {
    schedule.failed(id, now);
    const Duration wait = schedule.wait(id, now);
    now += wait;
    EXPECT_EQ(schedule.wait(id, now), Duration::zero());
    return wait / seconds(1);
  };
  for (const int expected : {1, 2, 4, 8, 16, 30, 30}) EXPECT_EQ(fail(), expected);
  for (const int expected : {4, 16, 64, 256, 900, 900}) {
    schedule.returned(id, now);
    schedule.forget(now, [](const TopicPartition&) { return false; });
    EXPECT_EQ(fail(), expected);
  }
  EXPECT_EQ(fail(), 2);
  schedule.returned(id, now);
  now += RetrySchedule::kForgetAfter;
  schedule.forget(now, [](const TopicPartition&) { return false; });
  EXPECT_EQ(fail(), 1);
}

// The only replica of a partition with three records.
class OfflineRetry : public OneBroker {
 protected:
  static constexpr char kSegment[] = "/data/board-0/00000000000000000000.log";

  OfflineRetry() {
    id_ = create("board");
    for (int i = 0; i < 3; ++i) EXPECT_EQ(produce(id_), ErrorCode::kNone);
  }

  template <class Step>
  void in_replica(Step act) {
    const auto here = partitions->find(id_);
    ReplicaStep step(here->locked());
    act(here->locked().replica, step.outcome);
    here->locked().after_step(step.outcome);
  }
  void fail_with(const absl::Status& error) {
    in_replica(
        [&](Replica& replica, Outcome& outcome) { replica.log_failed(error, "reading", outcome); });
    pass(seconds(3));
  }
  // As the broker's tick.
  void pass(Duration time) {
    for (Duration passed{}; passed < time; passed += seconds(1)) {
      if (partitions->lacks_replicas()) partitions->apply(image, {}, BrokerEpoch{1}, true);
      tick_for(seconds(1));
      run();
    }
  }
  // Commits a state with a second replica.
  void commit(int32_t leader, const std::vector<int32_t>& in_sync, bool new_epoch) {
    proto::Decision decision;
    proto::PartitionChange& change = *decision.add_records()->mutable_partition_change();
    change.set_topic_id(id_.topic.bytes());
    change.set_partition_epoch(image.partition(id_)->partition_epoch.next().value());
    for (const int32_t broker : {1, 2}) {
      change.mutable_replicas()->add_ids(broker);
      change.add_directories(Uuid::make(*random).bytes());
    }
    for (const int32_t broker : in_sync) change.mutable_in_sync()->add_ids(broker);
    if (new_epoch) {
      change.set_leader(leader);
      change.set_leader_epoch(++epoch);
    }
    apply(decision);
  }
  bool asks_for_epoch() {
    proto::Heartbeat heartbeat;
    heartbeat.add_offline_replicas()->set_topic_id(id_.topic.bytes());
    partitions->add_to(heartbeat);
    return heartbeat.offline_replicas(0).has_closed_in_epoch() &&
           heartbeat.offline_replicas(0).closed_in_epoch() == epoch;
  }
  // kNoOffset: the replica is offline.
  Offset end() {
    const auto here = partitions->find(id_);
    return here == nullptr || !here->view().trouble.empty() ? kNoOffset : here->view().log_end;
  }
  std::string next_step() { return conditions->list()[Condition::kReplicaRetry]; }

  TopicPartition id_;
};

TEST_F(OfflineRetry, AReplicaIsCreatedOnceAFileIsOutOfTheWay) {
  ASSERT_TRUE(storage::replace_file(disk, "/data/blocked-0", "").ok());
  id_ = create("blocked");
  pass(seconds(100));
  EXPECT_EQ(end(), kNoOffset);
  EXPECT_THAT(proposer.lost.size(), testing::AllOf(testing::Ge(6U), testing::Le(9U)));
  EXPECT_THAT(next_step(), HasSubstr("blocked-0: it is tried again"));
  ASSERT_TRUE(disk.unlink("/data/blocked-0").ok());
  pass(RetrySchedule::kMaxAttemptDelay + seconds(2));
  EXPECT_EQ(proposer.back, std::vector{id_});
  EXPECT_EQ(produce(id_), ErrorCode::kNone);
  EXPECT_EQ(next_step(), "");
}

TEST_F(OfflineRetry, AnOnlyReplicaReturnsWithItsRecordsInANewEpoch) {
  fail_with(absl::NotFoundError("a passing error"));
  EXPECT_EQ(end(), kNoOffset);
  ASSERT_TRUE(asks_for_epoch());
  bump(id_);
  pass(seconds(2));
  EXPECT_EQ(proposer.back, std::vector{id_});
  EXPECT_EQ(produce(id_), ErrorCode::kNone);
  EXPECT_EQ(next_step(), "");
  restart(/*power_cut=*/true);
  EXPECT_EQ(end(), Offset{4});
}

TEST_F(OfflineRetry, S108_AnOnlyReplicaDoesNotReturnWithoutItsRecords) {
  fail_with(absl::NotFoundError("a file is missing"));
  bump(id_);
  for (const std::string path : {kSegment, "/data/board-0"}) {
    const std::string away = path + ".away";
    ASSERT_TRUE(disk.rename(path, away).ok());
    pass(seconds(40));
    EXPECT_EQ(end(), kNoOffset);
    EXPECT_FALSE(disk.exists(path));
    EXPECT_THAT(next_step(), HasSubstr("is missing"));
    ASSERT_TRUE(disk.rename(away, path).ok());
  }
  pass(RetrySchedule::kMaxAttemptDelay + seconds(2));
  EXPECT_EQ(end(), Offset{3});
}

TEST_F(OfflineRetry, S108_ADamagedFollowerIsCopiedAgainOnlyInANewEpochAndOutsideTheIsr) {
  commit(2, {1, 2}, /*new_epoch=*/true);
  fail_with(absl::DataLossError("damage"));
  commit(2, {2}, /*new_epoch=*/false);
  pass(seconds(10));
  ASSERT_EQ(end(), kNoOffset) << "the leader may still propose it for its old progress";
  ASSERT_TRUE(asks_for_epoch());
  commit(2, {1, 2}, /*new_epoch=*/true);
  pass(seconds(10));
  ASSERT_EQ(end(), kNoOffset);
  commit(2, {2}, /*new_epoch=*/false);
  pass(seconds(2));
  EXPECT_EQ(end(), Offset{0});
  EXPECT_TRUE(has_name("-old"));
  EXPECT_EQ(proposer.back, std::vector{id_});
}

TEST_F(OfflineRetry, AFollowerKeepsItsLogAfterAPassingErrorAndWaitsLongerAfterARelapse) {
  commit(2, {2}, /*new_epoch=*/true);
  fail_with(absl::NotFoundError("a passing error"));
  commit(2, {2}, /*new_epoch=*/true);
  pass(seconds(1));
  ASSERT_EQ(end(), Offset{3});
  fail_with(absl::NotFoundError("a passing error"));
  EXPECT_FALSE(asks_for_epoch());
  pass(seconds(3));
  EXPECT_TRUE(asks_for_epoch());
}

TEST_F(OfflineRetry, AReplicaThatRefusedToTruncateIsNotTriedAgain) {
  in_replica([](Replica& replica, Outcome& outcome) { replica.fence("refused", outcome); });
  fail_with(absl::NotFoundError("a later error"));
  EXPECT_FALSE(asks_for_epoch());
  bump(id_);
  pass(seconds(60));
  EXPECT_EQ(end(), kNoOffset);
  EXPECT_THAT(next_step(), HasSubstr("restart this broker"));
}

TEST_F(OfflineRetry, ATopicThatIsDeletedMeanwhileMakesRoomForItsNamesake) {
  fail_with(absl::NotFoundError("a passing error"));
  bump(id_);
  partitions->tick();  // the attempt's result is still under way
  remove(id_);
  EXPECT_EQ(partitions->find(id_), nullptr);
  id_ = create("board");
  pass(seconds(2));
  EXPECT_EQ(end(), Offset{0});
  EXPECT_EQ(next_step(), "");
  EXPECT_TRUE(partitions->stop().ok());
}

}  // namespace
}  // namespace barnabas::partition
