#include "controller/brokers/directory_placement.h"

#include <gtest/gtest.h>

#include "controller/decide/elect_leaders.h"
#include "controller/decide/features.h"
#include "controller/decide/fencing.h"
#include "controller/decide/registration.h"
#include "controller/decide/rules/partition_sweep.h"
#include "controller/decide/testing/cluster.h"

namespace barnabas::controller {
namespace {

// Broker 1 has the directories 0 and 1, and broker 2 has one.
class SeveralDirectories : public ::testing::Test {
 protected:
  static constexpr BrokerId kSeveral{1};

  SeveralDirectories() {
    cluster_.commit(decide_bootstrap(cluster_.image(), {}, metadata::kNewestMetadataVersion));
    for (int i = 0; i < 2; ++i) {
      ids_.push_back(Uuid::make(cluster_.random()));
      report().add_directories()->set_id(ids_.back().bytes());
      directory(i).set_room_bytes(1000);
    }
    heartbeat_.set_ready(true);
    report().set_wants_placement(true);
    start({0, 1});
    cluster_.start(2);
  }
  ~SeveralDirectories() override { EXPECT_EQ(cluster_.broken(), ""); }

  proto::LogDirectories& report() { return *heartbeat_.mutable_directories(); }
  proto::LogDirectories::Directory& directory(int at) { return *report().mutable_directories(at); }

  void register_with(const std::vector<size_t>& online) {
    proto::Register command = cluster_.command(1, {});
    command.clear_directories();
    for (const size_t at : online) {
      command.add_directories(ids_[at].bytes());
      command.add_last_stops()->set_epoch(epochs_[at]);
      directory(static_cast<int>(at)).set_failed(false);
    }
    cluster_.commit(
        decide_registration(cluster_.image(), command, "cluster", cluster_.limits).decision);
  }
  void start(const std::vector<size_t>& online) {
    register_with(online);
    for (const size_t at : online) epochs_[at] = cluster_.epoch(1).value();
    cluster_.unfence(1);
  }
  void beat() {
    const Incarnation who{kSeveral, cluster_.epoch(1)};
    cluster_.commit(decide_directory_states(cluster_.image(), who, heartbeat_, cluster_.limits));
    cluster_.commit(
        decide_directory_placement(cluster_.image(), who, report(), usage_, cluster_.limits));
  }
  void create(size_t partitions, const std::vector<int32_t>& replicas,
              const std::map<std::string, std::string>& configs = {}) {
    cluster_.create("t", std::vector(partitions, replicas), configs);
    beat();
  }
  void fail_first() {
    directory(0).set_failed(true);
    beat();
  }
  void second_broker_reports(int32_t partitions, int64_t bytes) {
    proto::Heartbeat heartbeat;
    heartbeat.mutable_sizes()->set_complete(true);
    proto::TopicSizes& sizes = *heartbeat.mutable_sizes()->add_topics();
    sizes.set_topic_id(cluster_.id("t").topic.bytes());
    for (int32_t i = 0; i < partitions; ++i) {
      sizes.add_partitions(i);
      sizes.add_bytes(bytes);
    }
    usage_.report(BrokerId{2}, heartbeat);
  }
  int replicas_in(size_t at) const {
    int count = 0;
    for (const auto& state : cluster_.image().topic_by_name("t")->partitions) {
      count += state.directory_of(kSeveral) == ids_[at] ? 1 : 0;
    }
    return count;
  }
  const metadata::PartitionImage& first() const { return cluster_.partition("t"); }

  Cluster cluster_;
  std::vector<Uuid> ids_;
  std::vector<int64_t> epochs_ = {-1, -1};
  proto::Heartbeat heartbeat_;
  StorageUsage usage_;
};

TEST_F(SeveralDirectories, NewReplicasAreSpreadByFreeSpace) {
  directory(1).set_room_bytes(3000);
  create(12, {1});
  EXPECT_EQ(replicas_in(0), 3);
  EXPECT_EQ(replicas_in(1), 9);
  EXPECT_EQ(first().leader_epoch, LeaderEpoch{0});
}

TEST_F(SeveralDirectories, CordonsKeepNewReplicasAway) {
  directory(0).set_cordoned(true);
  create(4, {1});
  EXPECT_EQ(replicas_in(1), 4);
  heartbeat_.set_cordoned(true);
  beat();
  start({0, 1});
  EXPECT_EQ(code_of(cluster_.create("more", {{1}}).error()), ErrorCode::kInvalidReplicaAssignment);
}

TEST_F(SeveralDirectories, S48_RebuildsStopWhenTheirSizesFillTheRoom) {
  create(8, {1, 2});
  fail_first();
  EXPECT_EQ(first().in_sync, brokers({2}));
  EXPECT_EQ(cluster_.partition("t", 1).leader, kSeveral);
  EXPECT_EQ(replicas_in(0), 4) << "the leader has not reported its sizes";
  const LeaderEpoch before = first().leader_epoch;
  second_broker_reports(8, 400);
  beat();
  beat();
  EXPECT_EQ(replicas_in(0), 2);
  EXPECT_GT(first().leader_epoch, before);
}

TEST_F(SeveralDirectories, S48_TheSecondTrustedCopyIsRebuiltOnlyAfterAThirdReplicaHasJoined) {
  cluster_.start(3);
  create(1, {1, 2, 3}, {{"min.insync.replicas", "2"}});
  cluster_.fence(3);
  second_broker_reports(1, 100);
  fail_first();
  EXPECT_EQ(first().eligible, brokers({1}));
  EXPECT_EQ(replicas_in(0), 1);
  cluster_.unfence(3);
  EXPECT_EQ(cluster_.propose("t", 0, brokers({2, 3})), ErrorCode::kNone);
  beat();
  EXPECT_EQ(replicas_in(1), 1);
}

TEST_F(SeveralDirectories, S47_TheLastCopyWaitsForItsDiskThroughRestarts) {
  create(1, {1}, {{"unclean.leader.election.enable", "true"}});
  fail_first();
  start({1});
  beat();
  EXPECT_EQ(first().leader, kNoBroker);
  register_with({0, 1});  // and dies before it stores this epoch
  start({0, 1});
  EXPECT_EQ(first().leader, kSeveral);
  EXPECT_EQ(first().lineage, Lineage{0});
  EXPECT_EQ(replicas_in(0), 1);
  EXPECT_TRUE(cluster_.image().broker(kSeveral)->absent_directories.empty());
}

TEST_F(SeveralDirectories, S47_AnOldImageOfOneDiskIsNotTrusted) {
  create(2, {1, 2});
  const int64_t old = epochs_[0];
  start({0, 1});
  epochs_[0] = old;
  start({0, 1});
  EXPECT_EQ(first().in_sync, brokers({2}));
  EXPECT_EQ(cluster_.partition("t", 1).in_sync, brokers({1, 2}));
}

TEST_F(SeveralDirectories, S47_OnlyNewDisksMayReplaceAllDirectories) {
  proto::Register command = cluster_.command(1, {.wiped = true});
  const auto is_refused = [&] {
    return decide_registration(cluster_.image(), command, "cluster", cluster_.limits)
        .failure.failed();
  };
  EXPECT_TRUE(is_refused());
  command.set_new_disk(true);
  EXPECT_FALSE(is_refused());
  // The first start was killed before it had stored its epoch.
  command.set_new_disk(false);
  command.set_directories(0, ids_[0].bytes());
  EXPECT_FALSE(is_refused());
  command = cluster_.command(2, {.wiped = true});
  EXPECT_FALSE(is_refused());
}

TEST_F(SeveralDirectories, NoElectionWaitsForTheLogOfARemovedDisk) {
  create(1, {1, 2}, {{"min.insync.replicas", "2"}});
  fail_first();
  cluster_.start(2);
  EXPECT_TRUE(first().awaits_comparison());
  start({1});
  EXPECT_EQ(first().leader, BrokerId{2});
  EXPECT_EQ(first().lineage, Lineage{0});
}

TEST_F(SeveralDirectories, AnOperatorGivesUpALostDisk) {
  create(1, {1});
  fail_first();
  proto::ElectLeadersRequest request;
  request.set_type(proto::ElectLeadersRequest::UNCLEAN);
  request.set_all(true);
  cluster_.commit(decide_elect_leaders(cluster_.image(), request, cluster_.limits).decision);
  beat();
  EXPECT_EQ(first().leader, kSeveral);
  EXPECT_EQ(first().lineage, Lineage{1});
  EXPECT_EQ(replicas_in(1), 1);
}

TEST_F(SeveralDirectories, S1_AFailureThatExceedsOneDecisionIsCompleted) {
  create(8, {1, 2});
  cluster_.limits.max_changes = 3;
  fail_first();
  EXPECT_EQ(cluster_.partition("t", 6).leader, kSeveral);
  cluster_.commit(repair(cluster_.image(), cluster_.limits));
  EXPECT_EQ(cluster_.partition("t", 6).leader, BrokerId{2});
}

TEST_F(SeveralDirectories, S49_AMoveCommitsOnceAndKeepsTheIsr) {
  create(1, {1, 2});
  proto::LogDirectories::Move& move = *report().mutable_move();
  move.set_topic_id(cluster_.id("t").topic.bytes());
  move.set_partition_epoch(first().partition_epoch.value());
  move.set_to(ids_[1].bytes());
  beat();
  beat();
  EXPECT_EQ(replicas_in(1), 1);
  EXPECT_EQ(first().leader_epoch, LeaderEpoch{1});
  EXPECT_EQ(first().in_sync, brokers({1, 2}));

  move.set_partition_epoch(first().partition_epoch.value());
  move.set_to(ids_[0].bytes());
  fail_first();
  EXPECT_EQ(replicas_in(1), 1);
}

}  // namespace
}  // namespace barnabas::controller
