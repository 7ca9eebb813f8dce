#include "controller/decide/rules/partition_invariants.h"

#include <gtest/gtest.h>

#include <tuple>

#include "common/random.h"
#include "controller/decide/testing/cluster.h"
#include "controller/decide/topics/placement.h"

namespace barnabas::controller {
namespace {

class PartitionInvariantsDeathTest : public ::testing::Test {
 protected:
  PartitionInvariantsDeathTest() {
    before_.replicas = before_.in_sync = brokers({1, 2, 3});
    before_.directories.resize(3);
    before_.leader = BrokerId{1};
    before_.leader_epoch = LeaderEpoch{5};
    after_ = before_;
  }

  void check() const {
    const auto standing = [this](BrokerId id) {
      return BrokerEligibility{id != fenced_, id != fenced_, false};
    };
    const PartitionRules rules{2, false, metadata::Durability::kDurable, standing, 2};
    EXPECT_TRUE(check_partition_change({}, before_, after_, rules, intent_));
  }

  metadata::PartitionImage before_;
  metadata::PartitionImage after_;
  PartitionIntent intent_;
  BrokerId fenced_ = kNoBroker;
};

TEST_F(PartitionInvariantsDeathTest, TheIsrAndElrAreDisjointSubsetsOfTheReplicas) {
  after_.eligible = brokers({3});
  EXPECT_DEATH(check(), "the ISR and the ELR overlap");
  after_.in_sync = brokers({1, 4});
  EXPECT_DEATH(check(), "the ISR is not a subset");
}

TEST_F(PartitionInvariantsDeathTest, TheLeaderIsAConfirmedIsrMemberThatMayLead) {
  fenced_ = BrokerId{1};
  EXPECT_DEATH(check(), "may not lead");
  after_.unconfirmed = brokers({1});
  EXPECT_DEATH(check(), "the leader is unconfirmed");
  after_.in_sync = brokers({2, 3});
  EXPECT_DEATH(check(), "the leader is not in the ISR");
}

TEST_F(PartitionInvariantsDeathTest, AnElectionRaisesTheLeaderEpoch) {
  after_.leader = BrokerId{2};
  EXPECT_DEATH(check(), "keeps the leader epoch");
  after_.leader_epoch = LeaderEpoch{4};
  EXPECT_DEATH(check(), "does not rise by one");
  after_.leader_epoch = LeaderEpoch{6};
  check();
}

TEST_F(PartitionInvariantsDeathTest, ACleanElectionPicksAnIsrOrElrMember) {
  before_.in_sync = brokers({1});
  after_.in_sync = brokers({2});
  after_.leader = BrokerId{2};
  after_.leader_epoch = LeaderEpoch{6};
  EXPECT_DEATH(check(), "a clean election picks a replica outside the ISR and ELR");
  before_.eligible = brokers({2});
  check();
}

TEST_F(PartitionInvariantsDeathTest, AnUncleanElectionMustBeAllowed) {
  after_.in_sync = brokers({2});
  after_.leader = BrokerId{2};
  after_.leader_epoch = LeaderEpoch{6};
  after_.lineage = before_.lineage.next();
  after_.recovering = true;
  EXPECT_DEATH(check(), "an unclean election where none is allowed");
  intent_.unclean = true;
  check();
}

TEST_F(PartitionInvariantsDeathTest, AReplicaIsRemovedOnlyWhileEnoughOthersAreInSync) {
  after_.replicas = brokers({1, 2});
  after_.directories.resize(2);
  after_.in_sync = brokers({1});
  EXPECT_DEATH(check(), "removed within a leader epoch");
  after_.leader_epoch = LeaderEpoch{6};
  EXPECT_DEATH(check(), "too few others are in sync");
  after_.in_sync = brokers({1, 2});
  check();
}

TEST_F(PartitionInvariantsDeathTest, ADistrustedReplicaLeavesTheIsr) {
  intent_.distrusted = BrokerId{3};
  EXPECT_DEATH(check(), "a distrusted replica stays");
}

TEST_F(PartitionInvariantsDeathTest, AMoveRemovesExactlyTheReplicasOutsideItsTarget) {
  after_.target = brokers({1, 2});
  after_.removing = brokers({2});
  EXPECT_DEATH(check(), "do not add up");
  after_.removing = brokers({3});
  check();
}

TEST_F(PartitionInvariantsDeathTest, APartitionThatWasAlreadyInconsistentMayChange) {
  before_.eligible = after_.eligible = brokers({3});
  after_.in_sync = brokers({1, 3});
  check();
}

TEST_F(PartitionInvariantsDeathTest, ANewPartitionHasOneReplicaPerBroker) {
  after_.replicas = brokers({1, 2, 1});
  EXPECT_DEATH(std::ignore = check_new_partition({}, after_), "a broker has two replicas");
}

TEST(PlacementDeathTest, NeedsABrokerForEachReplica) {
  const auto random = seeded_random(1);
  const std::vector<PlacementBroker> one{{BrokerId{1}, "", true}};
  EXPECT_DEATH(place(one, 1, 2, *random), "too few brokers");
}

// A broker chooses its directory ids, so one of them can look like an absence marker of another.
TEST(PartitionInvariants, AnIsrMemberWhoseDirectoryReturnsDoesNotJoinTheElr) {
  metadata::PartitionImage now;
  now.replicas = brokers({1, 2});
  now.directories.resize(2);
  now.in_sync = brokers({1});
  const auto returning = [](BrokerId) { return BrokerEligibility{false, true, false}; };
  const PartitionRules rules{2, false, metadata::Durability::kDurable, returning};
  PartitionIntent intent;
  intent.returned = PartitionIntent::Returned{BrokerId{1}, Uuid({7}), true};
  const metadata::PartitionImage next =
      changed(now, partition_change({}, now, rules, intent).value_or(proto::PartitionChange()));
  EXPECT_EQ(next.directories.front(), Uuid({7}));
  EXPECT_EQ(next.in_sync, brokers({1}));
  EXPECT_TRUE(next.eligible.empty());
}

}  // namespace
}  // namespace barnabas::controller
