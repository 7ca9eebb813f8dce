#include "controller/decide/deferred_elections.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "controller/decide/elect_leaders.h"
#include "controller/decide/fencing.h"
#include "controller/decide/preferred_election.h"
#include "controller/decide/retire_broker.h"
#include "controller/decide/testing/cluster.h"

namespace barnabas::controller {
namespace {

class DeferredElectionsTest : public ::testing::Test {
 protected:
  DeferredElectionsTest() {
    for (int broker : {1, 2, 3}) cluster_.start(broker);
    cluster_.create("t", {{1, 2, 3}, {1, 2, 3}}, {{"min.insync.replicas", "2"}});
  }
  ~DeferredElectionsTest() override { EXPECT_EQ(cluster_.broken(), ""); }

  int leader(const std::string& topic = "t") { return cluster_.partition(topic).leader.value(); }
  // A new active controller has heard from no broker, and broker 1 restarts first.
  void restart_broker_1_after_an_outage() {
    for (int broker : {1, 2, 3}) cluster_.lose_contact(broker);
    cluster_.register_broker(1, {});
  }
  proto::ElectedLeader elect(proto::ElectLeadersRequest::Type type) {
    proto::ElectLeadersRequest request;
    request.set_type(type);
    request.add_topics()->set_name("t");
    request.mutable_topics(0)->add_partitions(0);
    const auto decided = decide_elect_leaders(cluster_.image(), request, cluster_.limits);
    cluster_.commit(decided.decision);
    return decided.answer.partitions(0);
  }

  Cluster cluster_;
};

TEST_F(DeferredElectionsTest, AHeardReplicaIsElectedInTheSameDecisionAsTheFence) {
  cluster_.lose_contact(2);
  cluster_.fence(1);
  EXPECT_EQ(leader(), 3);
  EXPECT_EQ(cluster_.partition("t").in_sync, brokers({2, 3}));
}

TEST_F(DeferredElectionsTest, S105_AfterAnOutageTheFirstHeardReplicaIsElected) {
  restart_broker_1_after_an_outage();
  EXPECT_EQ(leader(), -1);
  EXPECT_EQ(cluster_.partition("t").in_sync, brokers({1, 2, 3}));
  cluster_.hear(3);
  EXPECT_EQ(leader(), 3);
  EXPECT_EQ(cluster_.partition("t").lineage, Lineage{0});
}

TEST_F(DeferredElectionsTest, BrokersThatStayAwayRemainEligible) {
  restart_broker_1_after_an_outage();
  cluster_.commit(decide_fences(
      cluster_.image(), {{BrokerId{2}, cluster_.epoch(2)}, {BrokerId{3}, cluster_.epoch(3)}},
      cluster_.limits));
  EXPECT_EQ(cluster_.partition("t").eligible, brokers({2, 3}));
  cluster_.start(3, {.clean = true});
  EXPECT_EQ(leader(), 3);
}

TEST_F(DeferredElectionsTest, AnUnheardLeaderKeepsItsPartitions) {
  cluster_.lose_contact(1);
  cluster_.fence(3);
  EXPECT_EQ(leader(), 1);
  EXPECT_EQ(cluster_.partition("t").leader_epoch, LeaderEpoch{0});
}

TEST_F(DeferredElectionsTest, S105_AnUnheardMemberBlocksAnUncleanElectionUntilItIsFenced) {
  cluster_.create("risky", {{1, 2, 3}}, {{"unclean.leader.election.enable", "true"}});
  cluster_.fence(3);
  cluster_.unfence(3);
  cluster_.lose_contact(2);
  cluster_.fence(1);
  EXPECT_EQ(leader("risky"), -1);
  cluster_.fence(2);
  EXPECT_EQ(leader("risky"), 3);
  EXPECT_EQ(cluster_.partition("risky").lineage, Lineage{1});
}

TEST_F(DeferredElectionsTest, ADrainedLeaderStaysUntilAnotherReplicaIsHeard) {
  for (int broker : {2, 3}) cluster_.lose_contact(broker);
  cluster_.commit(decide_clock_state(cluster_.image(), *cluster_.image().broker(BrokerId{1}),
                                     /*is_wrong=*/true, cluster_.limits));
  EXPECT_EQ(leader(), 1);
  cluster_.hear(3);
  EXPECT_EQ(leader(), 3);
}

TEST_F(DeferredElectionsTest, LeadershipReturnsOnlyToAHeardPreferredReplica) {
  cluster_.start(1, {.clean = true});
  ASSERT_EQ(leader(), 2);
  cluster_.lose_contact(1);
  EXPECT_TRUE(decide_preferred_election(cluster_.image(), {cluster_.id("t")}, cluster_.limits)
                  .records()
                  .empty());
  EXPECT_EQ(elect(proto::ElectLeadersRequest::PREFERRED).error().message(),
            "The preferred leader, broker 1, has no session with the active controller.");
  cluster_.hear(1);
  EXPECT_EQ(elect(proto::ElectLeadersRequest::PREFERRED).leader(), 1);
}

TEST_F(DeferredElectionsTest, AnOperatorsElectionDoesNotWait) {
  restart_broker_1_after_an_outage();
  EXPECT_EQ(elect(proto::ElectLeadersRequest::UNCLEAN).leader(), 2);
  EXPECT_EQ(cluster_.partition("t").lineage, Lineage{0});
}

TEST_F(DeferredElectionsTest, ElectionsThatDoNotFitAreLeftToTheRepair) {
  restart_broker_1_after_an_outage();
  metadata::Image image = cluster_.image();
  image.amend(BrokerId{2}).unheard = false;
  const proto::Decision decision =
      DeferredElections().decide(image, BrokerId{2}, {.max_changes = 1});
  EXPECT_EQ(decision.records_size(), 1);
  EXPECT_TRUE(decision.has_unfinished());
}

// Cluster checks after each commit that no partition with a heard ISR member lacks a leader.
TEST(DeferredElectionsProperty, S105_NoUnheardBrokerIsElectedAndNoHeardOneWaits) {
  int deferred = 0;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    Cluster cluster(seed);
    Random& random = cluster.random();
    for (int broker : {1, 2, 3}) cluster.start(broker);
    cluster.create("t", {{1, 2, 3}},
                   {{"min.insync.replicas", random.chance(50) ? "1" : "2"},
                    {"unclean.leader.election.enable", random.chance(30) ? "true" : "false"}});
    for (int step = 0; step < 20; ++step) {
      const BrokerId before = cluster.partition("t").leader;
      const auto broker = static_cast<int32_t>(1 + random.below(3));
      const uint64_t action = random.below(6);
      if (action < 3) cluster.lose_contact(broker);
      if (action == 3) cluster.hear(broker);
      if (action == 4) cluster.fence(broker);
      if (action == 5) cluster.start(broker, {.clean = random.chance(50)});
      cluster.check_at_rest();
      ASSERT_EQ(cluster.broken(), "") << "seed " << seed;
      const metadata::PartitionImage& now = cluster.partition("t");
      const auto is_unheard = [&](BrokerId id) { return cluster.image().broker(id)->unheard; };
      if (now.leader == kNoBroker) {
        deferred += std::ranges::any_of(now.in_sync, is_unheard) ? 1 : 0;
      } else if (now.leader != before) {
        ASSERT_FALSE(is_unheard(now.leader)) << "seed " << seed;
      }
    }
  }
  EXPECT_GT(deferred, 20);
}

}  // namespace
}  // namespace barnabas::controller
