#include "controller/decide/rules/absent_replica.h"

#include <gtest/gtest.h>

#include <map>

#include "controller/decide/features.h"
#include "controller/decide/registration.h"
#include "controller/decide/rules/partition_sweep.h"
#include "controller/decide/testing/cluster.h"

namespace barnabas::controller {
namespace {

class AbsentReplicaTest : public ::testing::Test {
 protected:
  AbsentReplicaTest() {
    cluster_.commit(decide_bootstrap(cluster_.image(), {}));
    for (const int broker : {1, 2, 3}) {
      real_[broker] = new_directory(broker);
      start(real_[broker]);
    }
    cluster_.create("three", {{1, 2, 3}}, {{"min.insync.replicas", "2"}});
    cluster_.create("one", {{1}, {1}, {1}});
  }
  ~AbsentReplicaTest() override { EXPECT_EQ(cluster_.broken(), ""); }

  proto::Register new_directory(int broker) { return cluster_.command(broker, {.wiped = true}); }
  // Starts a broker on the directory, which records the new epoch.
  void start(proto::Register& directory) {
    directory.set_incarnation(Uuid::make(cluster_.random()).bytes());
    for (bool again = true; again;) {
      const Registration decided =
          decide_registration(cluster_.image(), directory, "cluster", cluster_.limits);
      ASSERT_FALSE(decided.failure.failed()) << decided.failure.message;
      cluster_.commit(decided.decision);
      again = decided.again;
    }
    directory.set_last_epoch(cluster_.epoch(directory.broker()).value());
    cluster_.unfence(directory.broker());
    for (int i = 0; i < 10; ++i) cluster_.commit(repair(cluster_.image(), cluster_.limits));
  }
  void start_all_empty() {
    for (const int broker : {1, 2, 3}) cluster_.fence(broker);
    for (const int broker : {1, 2, 3}) {
      empty_[broker] = new_directory(broker);
      start(empty_[broker]);
    }
    ASSERT_EQ(cluster_.partition("three").leader, kNoBroker);
    ASSERT_EQ(cluster_.partition("one").leader, kNoBroker);
  }

  Cluster cluster_;
  std::map<int, proto::Register> real_, empty_;
};

TEST_F(AbsentReplicaTest, S10_TheRealDirectoriesLeadAgainCleanly) {
  start_all_empty();
  start(empty_[1]);
  start_all_empty();
  cluster_.limits.max_changes = 2;
  start(real_[1]);
  EXPECT_EQ(cluster_.partition("three").leader, kNoBroker) << "broker 1 had left the ISR and ELR";
  start(real_[2]);
  EXPECT_EQ(cluster_.partition("three").leader, BrokerId{2});
  EXPECT_EQ(cluster_.partition("three").lineage, Lineage{0});
  for (const int index : {0, 1, 2}) {
    EXPECT_EQ(cluster_.partition("one", index).leader, BrokerId{1});
    EXPECT_EQ(cluster_.partition("one", index).lineage, Lineage{0});
  }
}

TEST_F(AbsentReplicaTest, S10_AnOlderCopyOfTheDirectoryIsNeverTrusted) {
  proto::Register backup = real_[3];
  start(real_[3]);
  start_all_empty();
  for (int i = 0; i < 2; ++i) {
    start(backup);
    EXPECT_EQ(cluster_.partition("three").leader, kNoBroker);
  }
}

TEST_F(AbsentReplicaTest, S10_ADirectoryIsNotTrustedAfterAnotherReplicaHasLed) {
  start_all_empty();
  start(real_[2]);
  ASSERT_EQ(cluster_.partition("three").leader, BrokerId{2});
  cluster_.fence(2);
  start(real_[3]);
  EXPECT_EQ(cluster_.partition("three").leader, kNoBroker);
  EXPECT_EQ(cluster_.partition("three").eligible, brokers({2}));
}

TEST_F(AbsentReplicaTest, S10_ANewDirectoryThatHasLedKeepsItsPlaceAcrossARestart) {
  start_all_empty();
  cluster_.allow_unclean_elections();
  PartitionIntent wish;
  wish.unclean = true;
  proto::Decision election;
  const auto standing = eligibility_in(cluster_.image());
  PartitionSweep(cluster_.image(), standing, 1, election).add(cluster_.id("one"), wish);
  cluster_.commit(election);
  start(empty_[1]);
  EXPECT_EQ(cluster_.partition("one").leader, BrokerId{1});
  EXPECT_EQ(cluster_.partition("one").lineage, Lineage{1});
  start(real_[1]);
  EXPECT_EQ(cluster_.partition("one").leader, kNoBroker) << "newer records are in the other one";
}

TEST_F(AbsentReplicaTest, AMarkerMatchesOnlyItsDirectoryAndLeaderEpoch) {
  Random& random = cluster_.random();
  for (int i = 0; i < 1000; ++i) {
    const AbsentReplica replica{Uuid::make(random),
                                BrokerEpoch{static_cast<int64_t>(random.below(1ULL << 47)) - 1}};
    const LeaderEpoch epoch{static_cast<int32_t>(random.below(1 << 30))};
    const Uuid marker = absence_marker(replica, epoch);
    EXPECT_EQ(read_absence_marker(marker, replica.directory, epoch), replica.served);
    EXPECT_FALSE(read_absence_marker(marker, replica.directory, epoch.next()));
    EXPECT_FALSE(read_absence_marker(marker, Uuid::make(random), epoch));
  }
}

}  // namespace
}  // namespace barnabas::controller
