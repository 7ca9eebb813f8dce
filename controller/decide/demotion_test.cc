// The effect of a demotion on leaders and ISRs.

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "controller/decide/fencing.h"
#include "controller/decide/preferred_election.h"
#include "controller/decide/retire_broker.h"
#include "controller/decide/rules/partition_sweep.h"
#include "controller/decide/testing/cluster.h"
#include "controller/decide/topics/create_topics.h"
#include "metadata/records.h"

namespace barnabas::controller {
namespace {

class DemotionTest : public ::testing::Test {
 protected:
  using Cause = metadata::SicknessCause;

  DemotionTest() {
    cluster_.finalize();
    for (const int broker : {1, 2, 3, 4, 5}) cluster_.start(broker);
    create("t", {1, 2, 3}, 2);
  }
  ~DemotionTest() override { EXPECT_EQ(cluster_.broken(), ""); }

  void create(const std::string& name, const std::vector<int32_t>& replicas, int min_isr) {
    cluster_.create(name, {replicas}, {{"min.insync.replicas", std::to_string(min_isr)}});
  }
  // "leader: ISR"
  std::string state(const std::string& topic = "t") const {
    std::string out = std::to_string(cluster_.partition(topic).leader.value()) + ":";
    for (const BrokerId id : cluster_.partition(topic).in_sync)
      out += " " + std::to_string(id.value());
    return out;
  }
  int32_t drain(int32_t broker) {
    proto::DrainBrokerRequest request;
    request.set_broker(broker);
    const auto decided = decide_drain_broker(cluster_.image(), request, cluster_.limits);
    cluster_.commit(decided.decision);
    return decided.answer.still_leading();
  }
  // Broker 1 leads, and has dropped 3 and then 2.
  void drop_followers() {
    ASSERT_EQ(cluster_.propose("t", 0, brokers({1, 2})), ErrorCode::kNone);
    ASSERT_EQ(cluster_.propose("t", 0, brokers({1})), ErrorCode::kNone);
  }

  Cluster cluster_;
};

TEST_F(DemotionTest, S100_ADemotedReplicaLeavesOnlyTheIsrsThatCanSpareIt) {
  create("single", {1}, 1);
  create("pair", {1, 2}, 1);
  create("loose", {1, 2, 3}, 1);
  create("tight", {1, 2, 3}, 3);
  create("wide", {1, 2, 3, 4, 5}, 3);
  cluster_.demote(1);
  EXPECT_EQ(state(), "2: 2 3");
  EXPECT_EQ(state("single"), "1: 1");
  EXPECT_EQ(state("pair"), "2: 1 2");
  EXPECT_EQ(state("loose"), "2: 2 3");
  EXPECT_EQ(state("tight"), "2: 1 2 3");
  cluster_.demote(2);
  EXPECT_EQ(state(), "3: 2 3");
  EXPECT_EQ(state("pair"), "2: 1 2");
  EXPECT_EQ(state("wide"), "3: 3 4 5");
}

TEST_F(DemotionTest, ItIsAdmittedWhileTheIsrNeedsItAndLeadsLast) {
  cluster_.demote(1);
  EXPECT_EQ(cluster_.propose("t", 0, brokers({1, 2, 3})), ErrorCode::kIneligibleReplica);
  cluster_.shut_down(3);
  EXPECT_EQ(cluster_.propose("t", 0, brokers({1, 2})), ErrorCode::kNone);
  EXPECT_EQ(drain(2), 1);
  EXPECT_EQ(state(), "2: 1 2");
  cluster_.fence(2);
  EXPECT_EQ(state(), "1: 1");
  cluster_.start(2, {.clean = true});
  cluster_.start(3, {.clean = true});
  EXPECT_EQ(state(), "1: 1") << "the others can catch up, so its acks=1 records stay";
  EXPECT_EQ(cluster_.propose("t", 0, brokers({1, 3})), ErrorCode::kNone);
  EXPECT_EQ(state(), "3: 1 3");
  EXPECT_EQ(cluster_.propose("t", 0, brokers({1, 2, 3})), ErrorCode::kNone);
  EXPECT_EQ(state(), "3: 2 3");
}

TEST_F(DemotionTest, AMemberThatIsRestartingOrUnconfirmedDoesNotReplaceIt) {
  cluster_.register_broker(3, {.clean = true});
  create("other", {1, 2, 4}, 2);
  cluster_.start(4);
  cluster_.demote(1);
  EXPECT_EQ(state(), "2: 1 2 3");
  EXPECT_EQ(state("other"), "2: 1 2 4");
  cluster_.unfence(3);
  EXPECT_EQ(state(), "2: 2 3");
}

TEST_F(DemotionTest, ItOutlivesARestartAndLeadershipReturnsAfterIt) {
  create("tight", {1, 2, 3}, 3);
  cluster_.demote(1);
  cluster_.start(1, {.clean = true});
  EXPECT_TRUE(cluster_.image().broker(BrokerId{1})->has_demotion());
  EXPECT_FALSE(prefers_another_leader(cluster_.image(), cluster_.id("tight")));
  cluster_.set_sickness(1, std::nullopt);
  EXPECT_TRUE(prefers_another_leader(cluster_.image(), cluster_.id("tight")));
  EXPECT_EQ(cluster_.propose("t", 0, brokers({1, 2, 3})), ErrorCode::kNone);
  cluster_.commit(decide_preferred_election(cluster_.image(), {cluster_.id("t")}, cluster_.limits));
  EXPECT_EQ(state(), "1: 1 2 3");
}

TEST_F(DemotionTest, S101_ALeaderThatIsCutOffGivesWayOnlyToAnEligibleReplica) {
  create("t2", {1, 3, 2}, 2);
  create("alone", {1, 3, 2}, 1);
  ASSERT_EQ(cluster_.propose("t2", 0, brokers({1, 2})), ErrorCode::kNone);
  ASSERT_EQ(cluster_.propose("t2", 0, brokers({1})), ErrorCode::kNone);
  ASSERT_EQ(cluster_.propose("alone", 0, brokers({1})), ErrorCode::kNone);
  cluster_.demote(1, Cause::kCutOff);
  EXPECT_EQ(state("t2"), "2: 1 2");
  EXPECT_EQ(state("alone"), "1: 1") << "it has committed records alone";
  EXPECT_EQ(cluster_.propose("t2", 0, brokers({1, 3, 2})), ErrorCode::kNone);
  EXPECT_EQ(state("t2"), "2: 3 2");
  EXPECT_EQ(cluster_.partition("t2").lineage, Lineage{0});
}

TEST_F(DemotionTest, ALeaderThatIsCutOffStaysUntilTheOthersCanReachMinIsr) {
  drop_followers();
  cluster_.fence(3);
  cluster_.demote(1, Cause::kCutOff);
  EXPECT_EQ(state(), "1: 1");
  cluster_.unfence(3);
  EXPECT_EQ(state(), "2: 1 2");
}

TEST_F(DemotionTest, AReportChangesNothingUntilAnOperatorDrainsTheBroker) {
  create("followed", {2, 1, 3}, 2);
  drop_followers();
  cluster_.set_sickness(1, metadata::Sickness{.cause = Cause::kCutOff});
  EXPECT_EQ(state(), "1: 1");
  EXPECT_EQ(state("followed"), "2: 2 1 3");
  EXPECT_EQ(drain(1), 0);
  EXPECT_EQ(state(), "2: 1 2");
  EXPECT_EQ(state("followed"), "2: 2 3");
}

TEST_F(DemotionTest, NewPartitionsAvoidIt) {
  cluster_.demote(1);
  create("assigned", {1, 2, 3}, 2);
  create("pair", {1, 2}, 2);
  EXPECT_EQ(state("assigned"), "2: 2 3");
  EXPECT_EQ(state("pair"), "2: 1 2");
  proto::CreateTopicsRequest request;
  proto::NewTopic& topic = *request.add_topics();
  topic.set_name("placed");
  topic.set_partitions(10);
  topic.set_replication_factor(3);
  cluster_.commit(
      decide_create_topics(cluster_.image(), request, cluster_.random(), cluster_.limits).decision);
  for (int i = 0; i < 10; ++i)
    EXPECT_FALSE(cluster_.partition("placed", i).has_replica(BrokerId{1}));
}

TEST_F(DemotionTest, ALaterControllerCompletesAnOversizedDemotion) {
  create("followed", {2, 1, 3}, 2);
  create("led", {1, 3, 2}, 2);
  cluster_.limits.max_changes = 2;
  cluster_.demote(1);
  EXPECT_EQ(state("led"), "3: 3 2");
  EXPECT_EQ(state("followed"), "2: 2 1 3");
  cluster_.commit(repair(cluster_.image(), cluster_.limits));
  EXPECT_EQ(state("followed"), "2: 2 3");
}

TEST(DemotedDirectory, OnlyItsReplicasAreDemoted) {
  const auto random = seeded_random(1);
  const Uuid slow = Uuid::make(*random);
  const Uuid fast = Uuid::make(*random);
  metadata::BrokerImage broker;
  broker.id = BrokerId{1};
  broker.directories = {slow, fast};
  broker.several_directories = true;
  broker.fenced = false;
  broker.sickness[slow].demoted = true;
  const auto eligibility = [&](BrokerId id) {
    return id == broker.id ? eligibility_of(broker) : BrokerEligibility{true, true};
  };
  const PartitionRules rules{.min_in_sync = 2, .eligibility = eligibility};
  metadata::PartitionImage state;
  state.replicas = state.in_sync = brokers({1, 2, 3});
  state.leader = broker.id;
  state.directories = {fast, Uuid(), Uuid()};
  EXPECT_FALSE(partition_change({}, state, rules, {}).has_value());
  state.directories[0] = slow;
  state = changed(state, partition_change({}, state, rules, {}).value());
  EXPECT_EQ(state.leader, BrokerId{2});
  EXPECT_EQ(state.in_sync, brokers({2, 3}));
}

// Brokers fail, return, fall behind and are demoted at random. `has_all` is the model of the data.
TEST(DemotionProperty, S100_S101_NoHistoryLosesARecordOrLeavesASparableReplicaInTheIsr) {
  int gave_way = 0;
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    Cluster cluster(seed);
    Random& random = cluster.random();
    cluster.finalize();
    for (const int broker : {1, 2, 3, 4, 5}) cluster.start(broker);
    std::vector<int32_t> replicas = {1, 2, 3, 4, 5};
    replicas.resize(std::vector<size_t>{1, 2, 3, 3, 3, 5}[random.below(6)]);
    const size_t min_isr = std::min<size_t>(1 + random.below(3), replicas.size());
    cluster.create("t", {replicas}, {{"min.insync.replicas", std::to_string(min_isr)}});
    std::vector<BrokerId> has_all = cluster.partition("t").in_sync;
    for (int step = 0; step < 80; ++step) {
      const metadata::PartitionImage before = cluster.partition("t");
      const uint64_t action = random.below(14);
      const bool hits_leader = action == 3 && before.leader != kNoBroker && random.chance(50);
      const int32_t broker =
          hits_leader ? before.leader.value() : replicas[random.below(replicas.size())];
      const BrokerId id{broker};
      std::vector<BrokerId> members = before.in_sync;
      if (action == 0) {
        cluster.fence(broker);
      } else if (action <= 2) {
        cluster.unfence(broker);
      } else if (action == 3) {
        cluster.demote(broker, random.chance(70) ? metadata::SicknessCause::kCutOff
                                                 : metadata::SicknessCause::kSlowDisk);
      } else if (action <= 5) {
        cluster.set_sickness(broker, std::nullopt);
      } else if (before.leader != kNoBroker && before.leader != id) {
        if (std::erase(members, id) == 0) {
          if (random.chance(50)) continue;
          members.push_back(id);
          if (std::ranges::count(has_all, id) == 0) has_all.push_back(id);
        }
        cluster.propose("t", 0, members);
      }
      const metadata::PartitionImage& now = cluster.partition("t");
      const auto is_demoted = [&](BrokerId one) {
        return cluster.image().broker(one)->is_demoted(now);
      };
      const auto demoted = static_cast<size_t>(std::ranges::count_if(now.in_sync, is_demoted));
      const size_t healthy = now.in_sync.size() - demoted;
      SCOPED_TRACE("seed " + std::to_string(seed) + ", step " + std::to_string(step));
      ASSERT_EQ(cluster.broken(), "");
      ASSERT_EQ(now.lineage, Lineage{0});
      ASSERT_TRUE(demoted == 0 || healthy < std::max<size_t>(min_isr, 2));
      if (action == 3) {
        ASSERT_GE(now.in_sync.size(),
                  std::min(before.in_sync.size(), std::max<size_t>(min_isr, 2)));
        gave_way += now.leader != kNoBroker && !before.is_in_sync(now.leader) ? 1 : 0;
      }
      if (now.leader == kNoBroker) continue;
      ASSERT_EQ(std::ranges::count(has_all, now.leader), 1);
      ASSERT_TRUE(healthy == 0 || !is_demoted(now.leader));
      if (now.in_sync.size() >= min_isr) has_all = now.in_sync;  // a record is committed
    }
  }
  EXPECT_GT(gave_way, 0);
}

}  // namespace
}  // namespace barnabas::controller
