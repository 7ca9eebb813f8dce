#include "controller/decide/best_copy.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "controller/decide/alter_partition.h"
#include "controller/decide/elect_leaders.h"
#include "controller/decide/fencing.h"
#include "controller/decide/offline_replicas.h"
#include "controller/decide/preferred_election.h"
#include "controller/decide/rules/partition_sweep.h"
#include "controller/decide/testing/cluster.h"

namespace barnabas::controller {
namespace {

struct ReplicaReport {
  int32_t epoch = 0;
  int64_t end = 0;
  int64_t start = 0;
  int64_t gap = -1;  // where the first one begins
};

// Topic "t" on brokers 1, 2 and 3.
class ElectingCluster : public Cluster {
 public:
  explicit ElectingCluster(std::map<std::string, std::string> configs = {},
                           std::vector<std::vector<int32_t>> assignment = {{1, 2, 3}}) {
    for (const int broker : {1, 2, 3}) start(broker);
    configs.try_emplace("min.insync.replicas", "2");
    create("t", std::move(assignment), std::move(configs));
  }

  const metadata::PartitionImage& state() const { return partition("t"); }
  int32_t leader() const { return state().leader.value(); }
  // In one decision, so that all stay eligible.
  void fence_all() { commit(decide_fences(image(), {who(1), who(2), who(3)}, limits)); }
  Incarnation who(int32_t broker) const { return {BrokerId{broker}, epoch(broker)}; }

  void report(int32_t broker, const ReplicaReport& log, int32_t index = 0) {
    proto::Heartbeat heartbeat;
    proto::LogReport& line = *heartbeat.add_logs();
    line.set_topic_id(id("t").topic.bytes());
    line.set_index(index);
    line.set_leader_epoch(partition("t", index).leader_epoch.value());
    line.set_start(log.start);
    line.set_end(log.end);
    line.set_last_epoch(log.epoch);
    line.set_intact_end(log.gap < 0 ? log.end : log.gap);
    line.set_intact_epoch(log.epoch);
    elections.report(image(), who(broker), heartbeat.logs());
  }
  int decide(Duration later = Duration::zero()) {
    now += later;
    const proto::Decision decision = elections.decide(image(), now, limits);
    commit(decision);
    return decision.records_size();
  }
  void restart(int32_t broker, const ReplicaReport& log) {
    start(broker);
    report(broker, log);
    decide();
  }
  // The leader proposes this ISR, and confirms these members.
  void propose(const std::set<int32_t>& members, const std::set<int32_t>& confirmed) {
    proto::AlterPartitions command;
    command.set_epoch(epoch(leader()).value());
    proto::AlterPartition& asked = *command.add_partitions();
    asked.set_topic_id(id("t").topic.bytes());
    asked.set_leader_epoch(state().leader_epoch.value());
    asked.set_partition_epoch(state().partition_epoch.value());
    for (const int32_t broker : members) {
      proto::InSyncMember& member = *asked.add_in_sync();
      member.set_broker(broker);
      member.set_epoch(epoch(broker).value());
      member.set_confirmed(confirmed.contains(broker));
    }
    commit(decide_alter_partitions(image(), state().leader, command, limits).decision);
  }

  BestCopyElections elections;
  Instant now;
};

constexpr Duration kOneDay = std::chrono::hours(24);

TEST(BestCopy, S30_TheFirstReplicaWaitsWithoutALimitAndTheLongerLogWins) {
  ElectingCluster cluster;
  cluster.fence_all();
  cluster.restart(1, {0, 90});
  cluster.decide(kOneDay);
  EXPECT_TRUE(cluster.state().awaits_comparison());
  cluster.restart(3, {0, 100});
  EXPECT_EQ(cluster.leader(), 3);
  EXPECT_EQ(cluster.state().unconfirmed, brokers({1}));
  EXPECT_EQ(cluster.state().lineage, Lineage{0});
  EXPECT_EQ(cluster.state().uncompared_epoch, LeaderEpoch{0});
  EXPECT_EQ(cluster.broken(), "");
}

TEST(BestCopy, APartitionThatIsCreatedBelowMinIsrSurvivesTheLossOfItsOnlyMember) {
  ElectingCluster cluster;
  cluster.fence(3);
  cluster.create("enough", {{1, 2, 3}}, {{"min.insync.replicas", "2"}});
  EXPECT_EQ(cluster.partition("enough").eligible, brokers({}));
  cluster.fence(2);
  cluster.create("few", {{1, 2, 3}}, {{"min.insync.replicas", "2"}});
  EXPECT_EQ(cluster.partition("few").eligible, brokers({2, 3}));
  cluster.fence(1);
  cluster.start(2, {.clean = true});
  EXPECT_EQ(cluster.partition("few").leader.value(), 2);
  EXPECT_EQ(cluster.broken(), "");
}

TEST(BestCopy, S30_LogsAreRanked) {
  const auto winner = [](const ReplicaReport& first, const ReplicaReport& second) {
    ElectingCluster cluster;
    cluster.fence_all();
    cluster.restart(2, second);
    cluster.restart(1, first);
    return cluster.leader();
  };
  EXPECT_EQ(winner({4, 100}, {4, 100}), 1) << "equal logs: the preferred replica";
  EXPECT_EQ(winner({3, 120}, {4, 100}), 2) << "the epoch comes before the end";
  EXPECT_EQ(winner({-1, 0}, {0, 1}), 2) << "an empty log";
  EXPECT_EQ(winner({4, 90}, {.epoch = -1, .end = 100, .start = 100}), 2) << "a trimmed log";
  EXPECT_EQ(winner({.epoch = 4, .end = 120, .gap = 50}, {4, 100}), 2) << "damage";
  EXPECT_EQ(winner({.epoch = 4, .end = 120, .gap = 100}, {4, 100}), 2) << "a torn write";
  EXPECT_EQ(winner({.epoch = 4, .end = 90, .gap = 5}, {.epoch = 4, .end = 100, .gap = 5}), 2)
      << "the same old gap in both";
}

TEST(BestCopy, S30_BrokersThatWereNeverFencedAreComparedToo) {
  ElectingCluster cluster;
  cluster.start(1);
  EXPECT_EQ(cluster.leader(), 2) << "the controller does not know that 2 is dead";
  cluster.start(2);
  cluster.fence(3);
  EXPECT_EQ(cluster.leader(), -1);
  cluster.report(1, {0, 90});
  cluster.report(2, {0, 100});
  cluster.decide();
  EXPECT_EQ(cluster.leader(), 2);
  EXPECT_EQ(cluster.broken(), "");
}

TEST(BestCopy, S30_AConfirmedMemberLeadsAtOnce) {
  ElectingCluster cluster;
  cluster.start(1);
  EXPECT_FALSE(prefers_another_leader(cluster.image(), cluster.state()));
  cluster.fence(2);
  EXPECT_EQ(cluster.leader(), 3);
  cluster.propose({1, 3}, {1});
  cluster.fence(3);
  EXPECT_EQ(cluster.leader(), 1);

  ElectingCluster stopped;
  stopped.fence_all();
  stopped.start(2, {.clean = true});
  EXPECT_EQ(stopped.leader(), 2);
}

TEST(BestCopy, S30_ACleanRestartConfirmsNothing) {
  ElectingCluster cluster;
  cluster.fence_all();
  cluster.start(1);
  cluster.start(1, {.clean = true});
  EXPECT_TRUE(cluster.state().awaits_comparison());
}

TEST(BestCopy, S30_AReportOfAnEarlierIncarnationDoesNotCount) {
  ElectingCluster cluster;
  cluster.fence_all();
  cluster.restart(1, {0, 100});
  cluster.start(1);
  cluster.restart(2, {0, 100});
  EXPECT_EQ(cluster.leader(), -1);
  cluster.report(1, {0, 90});
  cluster.decide();
  EXPECT_EQ(cluster.leader(), 2);
}

TEST(BestCopy, S30_AWipedOrOfflineReplicaIsNoSecondLog) {
  ElectingCluster cluster;
  cluster.fence_all();
  cluster.restart(1, {0, 100});
  cluster.start(2, {.wiped = true});
  cluster.report(2, {-1, 0});
  cluster.decide(kOneDay);
  EXPECT_EQ(cluster.leader(), -1);

  cluster.register_broker(3, {});
  proto::Heartbeat heartbeat;
  heartbeat.add_offline_replicas()->set_topic_id(cluster.id("t").topic.bytes());
  cluster.commit(decide_offline_replicas(cluster.image(), cluster.who(3),
                                         heartbeat.offline_replicas(), cluster.limits));
  EXPECT_EQ(cluster.leader(), 1) << "no other member is left";
  EXPECT_EQ(cluster.broken(), "");
}

TEST(BestCopy, S31_TheWaitIsBoundedWhereTheTopicPrefersAvailability) {
  for (const auto& [key, value] : std::map<std::string, std::string>{
           {"min.insync.replicas", "1"}, {"unclean.leader.election.enable", "true"}}) {
    ElectingCluster cluster(std::map<std::string, std::string>{{key, value}});
    cluster.start(1);
    cluster.fence(2);
    cluster.fence(3);
    cluster.report(1, {0, 90});
    cluster.decide();
    cluster.decide(kSecondLogWait - std::chrono::milliseconds(1));
    EXPECT_EQ(cluster.leader(), -1) << key;
    cluster.decide(std::chrono::milliseconds(1));
    EXPECT_EQ(cluster.leader(), 1) << key;
    EXPECT_EQ(cluster.state().uncompared_epoch, cluster.state().leader_epoch) << key;
    EXPECT_EQ(cluster.broken(), "") << key;
  }
}

TEST(BestCopy, S31_AForcedElectionIsUncleanAndTakesAMember) {
  ElectingCluster cluster;
  cluster.allow_unclean_elections();
  for (const int broker : {1, 2, 3}) cluster.fence(broker);
  cluster.start(1);
  cluster.restart(3, {0, 90});
  ASSERT_EQ(cluster.state().eligible, brokers({2, 3}));
  proto::ElectLeadersRequest force;
  force.set_type(proto::ElectLeadersRequest::UNCLEAN);
  force.set_all(true);
  cluster.commit(decide_elect_leaders(cluster.image(), force, cluster.limits).decision);
  EXPECT_EQ(cluster.leader(), 3);
  EXPECT_EQ(cluster.state().lineage, Lineage{1});
  EXPECT_EQ(cluster.state().uncompared_epoch, cluster.state().leader_epoch);
  EXPECT_EQ(cluster.broken(), "");
}

TEST(BestCopy, NothingWaitsAtReplicationFactorOne) {
  ElectingCluster cluster({}, {{1}});
  cluster.fence_all();
  cluster.register_broker(1, {});
  EXPECT_TRUE(cluster.state().unconfirmed.empty());
  cluster.unfence(1);
  EXPECT_EQ(cluster.leader(), 1);
  EXPECT_EQ(cluster.state().uncompared_epoch, LeaderEpoch{0});
}

TEST(BestCopy, ManyElectionsTakeSeveralDecisions) {
  ElectingCluster cluster({}, std::vector(5, std::vector{1, 2, 3}));
  cluster.fence_all();
  cluster.limits.max_changes = 2;
  for (const int broker : {1, 2}) {
    cluster.start(broker);
    for (int index = 0; index < 5; ++index) cluster.report(broker, {0, broker}, index);
  }
  for (const int expected : {2, 2, 1, 0}) EXPECT_EQ(cluster.decide(), expected);
  for (int index = 0; index < 5; ++index) {
    EXPECT_EQ(cluster.partition("t", index).leader, BrokerId{2});
  }
}

// Brokers crash and restart at random, and one of them loses a part of its log in each crash.
class DamagedHistory {
 public:
  explicit DamagedHistory(uint64_t seed) : random_(seeded_random(seed)), damaged_(pick()) {}

  void step() {
    const int32_t broker = pick();
    switch (random_->below(7)) {
      case 0:
        crash(broker);
        break;
      case 1:
        if (!running_.contains(broker)) cluster_.fence(broker);
        break;
      case 2:
        if (running_.insert(broker).second) cluster_.start(broker);
        break;
      case 3:
        cluster_.elections = {};  // a controller failover
        break;
      case 4:
        elect();
        break;
      default:
        replicate(broker);
    }
  }
  void heal() {
    for (const int32_t broker : {1, 2, 3}) {
      if (running_.insert(broker).second) cluster_.start(broker);
    }
    elect();
  }
  bool is_led() const { return running_.contains(cluster_.leader()); }
  bool has_lost_records() {
    return is_led() && std::ssize(logs_[cluster_.leader()]) < acknowledged_;
  }
  const std::string& broken() const { return cluster_.broken(); }
  int comparisons() const { return comparisons_; }

 private:
  int32_t pick() { return 1 + static_cast<int32_t>(random_->below(3)); }

  void crash(int32_t broker) {
    running_.erase(broker);
    if (broker == damaged_) logs_[broker].resize(random_->below(logs_[broker].size() + 1));
  }
  void elect() {
    for (const int32_t broker : running_) {
      const std::vector<int32_t>& log = logs_[broker];
      cluster_.report(broker, {log.empty() ? -1 : log.back(), std::ssize(log)});
    }
    comparisons_ += cluster_.decide(kOneDay);
  }
  // The leader appends a record, and `follower` catches up if it runs.
  void replicate(int32_t follower) {
    if (!is_led()) return;
    std::vector<int32_t>& log = logs_[cluster_.leader()];
    if (follower == cluster_.leader()) log.push_back(cluster_.state().leader_epoch.value());
    if (!running_.contains(follower)) return;
    logs_[follower] = log;
    std::set<int32_t> members{follower};
    for (const BrokerId member : cluster_.state().in_sync) members.insert(member.value());
    cluster_.propose(members, {follower});
    const std::vector<BrokerId>& in_sync = cluster_.state().in_sync;
    const auto has_all = [&](BrokerId id) { return logs_[id.value()] == log; };
    if (in_sync.size() >= 2 && std::ranges::all_of(in_sync, has_all)) {
      acknowledged_ = std::ssize(log);
    }
  }

  ElectingCluster cluster_;
  const std::unique_ptr<Random> random_;
  const int32_t damaged_;
  std::set<int32_t> running_{1, 2, 3};
  std::map<int32_t, std::vector<int32_t>> logs_;  // the leader epoch of each record
  int64_t acknowledged_ = 0;
  int comparisons_ = 0;
};

TEST(BestCopy, S30_NoRandomHistoryWithOneDamagedBrokerLosesAnAcknowledgedRecord) {
  int comparisons = 0;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    DamagedHistory history(seed);
    for (int step = 0; step < 300; ++step) {
      history.step();
      ASSERT_FALSE(history.has_lost_records()) << "seed " << seed << " step " << step;
    }
    history.heal();
    ASSERT_TRUE(history.is_led()) << "seed " << seed;
    ASSERT_FALSE(history.has_lost_records()) << "seed " << seed;
    ASSERT_EQ(history.broken(), "") << "seed " << seed;
    comparisons += history.comparisons();
  }
  EXPECT_GT(comparisons, 100);
}

}  // namespace
}  // namespace barnabas::controller
