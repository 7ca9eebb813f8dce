// Schedules that have hurt other systems, played with the whole cluster (the pitfalls of
// docs/internals/faults-and-invariants.md, by their numbers).

#include <absl/strings/str_cat.h>
#include <glog/logging.h>
#include <gtest/gtest.h>

#include "common/sim/probes.h"
#include "tests/simulation/scenarios/scenario.h"

namespace barnabas::simulation {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class Regression : public ScenarioTest {
 protected:
  void set_up(uint64_t seed, int partitions = 3) {
    SwarmOptions options;
    options.seed = seed;
    options.workload.topics = 1;
    options.workload.partitions = partitions;
    options.workload.churn = churn_;
    options.cluster.compares_logs = compares_logs_;
    ScenarioTest::set_up(std::move(options));
  }
  SimNetwork& network() { return cluster().network(); }
  void lose_a_leader_before_anyone_fetches() {
    const std::vector<std::string> brokers = cluster().broker_names();
    for (size_t i = 0; i < brokers.size(); ++i) {
      network().reachability().cut(brokers[i], brokers[(i + 1) % brokers.size()]);
    }
    pass(milliseconds(700));
    const std::string leader = leader_of(0);
    if (!leader.empty()) cluster().cut_power(leader);
    network().reachability().heal();
    pass(seconds(3));
    if (!leader.empty()) cluster().start(leader);
  }
  bool churn_ = false;
  bool compares_logs_ = true;
};

// Whoever reads asks somebody who has applied what was acknowledged, or is told so; also from
// controllers that do not know yet that they are deposed.
TEST_F(Regression, P9_WhatWasAcknowledgedIsSeenWhileControllersAreDeposed) {
  churn_ = true;
  set_up(901);
  for (int i = 0; i < 6; ++i) {
    const std::string active = cluster().active_controller_name();
    if (active.empty()) {
      pass(milliseconds(100));
      continue;
    }
    for (const std::string& other : cluster().controller_names()) {
      if (other != active) network().reachability().cut(active, other);
    }
    pass(milliseconds(900 + 150 * i));
    network().reachability().heal();
    pass(milliseconds(300));
  }
  EXPECT_GT(run_->workload().passing().created(), 2U);
  finish();
}

// The leader changes again and again, each time right after it has taken something.
TEST_F(Regression, P21_FastSuccessiveFailOversOfAPartitionTakeNothingBack) {
  set_up(2101, 1);
  std::string down;
  for (int i = 0; i < 8; ++i) {
    ASSERT_TRUE(reaches([this] { return !leader_of(0).empty(); }, seconds(15))) << run_->report();
    pass(milliseconds(40 + 61 * i));
    const std::string leader = leader_of(0);
    if (leader.empty()) continue;
    if (!down.empty() && !cluster().running(down)) cluster().start(down);
    if (i % 2 == 0) {
      cluster().kill(leader);
    } else {
      cluster().cut_power(leader);
    }
    down = leader;
  }
  if (!cluster().running(down)) cluster().start(down);
  ASSERT_TRUE(more_is_acknowledged(seconds(15))) << run_->report();
  finish();
}

// What readers have been given is there for good: all machines lose their power under load, and
// nobody's view goes back behind it.
TEST_F(Regression, P24_WhatWasReadIsStillThereAfterRecovery) {
  // Also without the comparison of logs (S30), which makes up for a truncated one.
  for (const bool compares : {false, true}) {
    compares_logs_ = compares;
    set_up(2401);
    for (int i = 0; i < 12; ++i) {
      pass(milliseconds(600 + 97 * i));
      for (const std::string& name : cluster().broker_names()) cluster().cut_power(name);
      for (const std::string& name : cluster().broker_names()) cluster().start(name);
      if (i % 3 == 1) lose_a_leader_before_anyone_fetches();
      ASSERT_TRUE(more_is_acknowledged(seconds(15))) << run_->report();
    }
    finish();
  }
}

// Answers to what was done are lost, and the producers ask again, across changes of the leader:
// nothing twice, nothing missing.
TEST_F(Regression, P25_AnswersThatAreLostDoubleNothing) {
  set_up(2501);
  for (int i = 0; i < 60; ++i) {
    pass(milliseconds(11 + i % 7));
    for (const std::string& broker : cluster().broker_names()) {
      network().break_links("programs", broker);
    }
    if (i % 20 == 10) {
      const std::string leader = leader_of(i % 3);
      if (leader.empty()) continue;
      cluster().kill(leader);
      pass(milliseconds(200));
      cluster().start(leader);
    }
  }
  ASSERT_TRUE(more_is_acknowledged(seconds(15))) << run_->report();
  finish();
}

uint64_t requests_of_earlier_selves() {
  const auto branches = reached_branches();
  const auto refused = branches.find("broker: a request of an earlier incarnation was refused");
  return refused == branches.end() ? 0 : refused->second;
}

// A follower dies and is back with a new epoch, with fetches and reports of its old self still on
// their way: they say nothing about the new one.
TEST_F(Regression, P27_FetchesOfAnEarlierSelfReadmitNobody) {
  set_up(2701);
  const uint64_t before = requests_of_earlier_selves();
  for (int i = 0; i < 10; ++i) {
    pass(milliseconds(150 + 40 * i));
    const std::string leader = leader_of(0);
    if (leader.empty()) continue;
    const std::string follower = Cluster::broker_name(leader == Cluster::broker_name(1) ? 2 : 1);
    const auto epoch_at_the_leader = [&] {
      const BrokerId id(std::stoi(follower.substr(1)));
      return cluster().broker(leader)->session().image().broker(id)->epoch;
    };
    const BrokerEpoch old_self = epoch_at_the_leader();
    network().reachability().cut_one_way(follower, leader);
    // The leader answers, and the follower's next question stays on its way.
    pass(seconds(1));
    cluster().cut_power(follower);
    cluster().start(follower);
    ASSERT_TRUE(reaches([&] { return epoch_at_the_leader() > old_self; }, seconds(15)));
    network().reachability().heal();
  }
  pass(milliseconds(100));
  EXPECT_GT(requests_of_earlier_selves(), before) << "none has arrived late and been refused";
  ASSERT_TRUE(more_is_acknowledged(seconds(15))) << run_->report();
  finish();
}

// In-sync sets change while controllers change: a proposal reaches a controller that is not the
// one any more, or not yet.
TEST_F(Regression, P28_InSyncSetsChangeWhileControllersChange) {
  set_up(2801);
  for (int i = 0; i < 6; ++i) {
    const std::string slow = Cluster::broker_name(1 + i % 3);
    cluster().pause(slow);
    pass(milliseconds(1200));
    const std::string active = cluster().active_controller_name();
    if (!active.empty()) cluster().kill(active);
    cluster().resume(slow);
    pass(milliseconds(700));
    if (!active.empty()) cluster().start(active);
    pass(milliseconds(300));
  }
  ASSERT_TRUE(more_is_acknowledged(seconds(15))) << run_->report();
  finish();
}

}  // namespace
}  // namespace barnabas::simulation
