// I69: with three replicas and min ISR 2, no single sick node, disk or link keeps writes, offset
// commits or transactions stopped or slow. The nodes have their default timeouts, and the clients
// are judged while the fault lasts. GRAY_SEEDS asks for more seeds and longer faults.

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/simulation/faults/gray_fault.h"
#include "tests/simulation/gray/progress_probe.h"
#include "tests/simulation/scenarios/scenario.h"

namespace barnabas::simulation {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using GrayKind = GrayFault::Kind;

class GrayFaultTest : public ScenarioTest {
 protected:
  static constexpr Duration kHealthyTime = seconds(4);
  static constexpr Duration kRecoveryLimit = seconds(10);
  // The controller must first see a few pauses.
  static constexpr Duration kFlappingRecoveryLimit = seconds(25);
  static constexpr Duration kStall = seconds(1);

  static uint64_t last_seed() {
    const char* const count = std::getenv("GRAY_SEEDS");
    return count == nullptr ? 1 : std::stoull(count);
  }
  // With several seeds, it outlasts replica.lag.time.max.ms and the first two proofs of health.
  static Duration judged_time() { return last_seed() == 1 ? seconds(8) : seconds(40); }

  static SwarmOptions options_of(uint64_t seed) {
    SwarmOptions options;
    options.seed = seed;
    options.cluster.liveness = {};  // the default delays of a return
    options.cluster.secure = seed % 2 == 0;
    options.cluster.directories = 1 + (seed - 1) / 2 % 2;
    options.cluster.broker.offsets_partitions = ProgressProbe::kPartitions;
    options.cluster.broker.transactions.log_partitions = ProgressProbe::kPartitions;
    options.workload.partitions = 3;
    options.workload.producers = 1;
    options.workload.pause_between_batches = milliseconds(300);
    options.workload.churn = false;
    options.workload.groups.groups = 0;
    options.liveness_limit = seconds(90);
    return options;
  }

  // Runs `test` on a new cluster for each seed, and then checks that the cluster becomes whole.
  void for_each_seed(const std::function<void()>& test, bool demotes = true) {
    for (uint64_t seed = 1; seed <= last_seed(); ++seed) {
      SCOPED_TRACE(absl::StrCat("seed ", seed));
      SwarmOptions options = options_of(seed);
      options.cluster.demotes = demotes;
      probe_.reset();
      run_.reset();
      ASSERT_NO_FATAL_FAILURE(start(std::move(options)));
      ASSERT_NO_FATAL_FAILURE(test());
      probe_->stop();
      ASSERT_TRUE(reaches([this] { return probe_->is_idle(); }, seconds(30))) << run_->report();
      ASSERT_NO_FATAL_FAILURE(finish());
    }
  }

  void start(SwarmOptions options) {
    ASSERT_NO_FATAL_FAILURE(set_up(std::move(options)));
    probe_ = std::make_unique<ProgressProbe>(cluster(), run_->findings(), run_->workload());
    ASSERT_TRUE(reaches([this] { return probe_->is_idle(); }, seconds(10))) << run_->report();
    pass(seconds(1));
    const Instant from = now();
    pass(kHealthyTime);
    healthy_.clear();
    for (const auto& client : probe_->clients()) {
      const std::vector<Duration> waits = client->log().waits(from, now());
      ASSERT_TRUE(!waits.empty() && waits.back() < milliseconds(50)) << client->name();
      healthy_.push_back(waits.back());
    }
    for (const char* topic : {ProgressProbe::kTopic, "__consumer_offsets", "__transaction_state"}) {
      std::set<std::string> leaders;
      for (int i = 0; i < ProgressProbe::kPartitions; ++i) leaders.insert(leader_of(topic, i));
      ASSERT_EQ(leaders.size(), 3U) << "each broker must lead a partition of " << topic;
    }
  }

  Instant now() { return cluster().simulation().now(); }

  // The brokers, the active controller, and then the standbys.
  std::vector<std::string> by_role() {
    std::vector<std::string> names = cluster().broker_names();
    names.push_back(cluster().active_controller_name());
    for (const std::string& name : cluster().controller_names()) {
      if (name != names[3]) names.push_back(name);
    }
    return names;
  }

  // Lets `limit` pass, and then watches the clients. Empty if each took at most twice as long as
  // when the cluster was healthy; with `may_be_slow`, if each made progress.
  std::string complaints_after(Duration limit, bool may_be_slow = false) {
    pass(limit);
    const Instant from = now();
    pass(judged_time());
    const Duration stall = may_be_slow ? seconds(5) : kStall;
    std::string out;
    for (size_t i = 0; i < healthy_.size(); ++i) {
      const ProbeClient& client = *probe_->clients()[i];
      const Duration usual = may_be_slow ? stall : 2 * healthy_[i];
      const std::string complaint = client.log().complaint(from, now(), usual, stall);
      if (!complaint.empty()) absl::StrAppend(&out, client.name(), ": ", complaint, "\n");
    }
    return out;
  }

  void expect_progress_during(const std::function<GrayFault()>& make_fault) {
    for_each_seed([&] {
      const GrayFault fault = make_fault();
      SCOPED_TRACE(to_string(fault));
      InjectedGrayFault injected(cluster(), fault);
      const bool flaps = fault.kind == GrayKind::kFlapping;
      ASSERT_EQ(complaints_after(flaps ? kFlappingRecoveryLimit : kRecoveryLimit), "")
          << run_->report();
      for (const BrokerId id : run_->demotions().ever_demoted()) {
        const std::string name = Cluster::broker_name(id.value());
        EXPECT_TRUE(name == fault.node || std::ranges::count(fault.peers, name) > 0)
            << name << " is healthy, but was demoted\n"
            << run_->report();
      }
      injected.heal();
    });
  }

  void expect_demotion_during(const GrayFault& fault, Duration limit, int32_t broker) {
    for_each_seed([&] {
      InjectedGrayFault injected(cluster(), fault);
      ASSERT_EQ(complaints_after(limit), "") << run_->report();
      EXPECT_EQ(run_->demotions().ever_demoted(), std::set{BrokerId(broker)}) << run_->report();
      injected.heal();
    });
  }

  void expect_no_demotion_during(const std::function<std::vector<GrayFault>()>& make_faults) {
    for_each_seed([&] {
      std::vector<InjectedGrayFault> injected;
      for (const GrayFault& fault : make_faults()) injected.emplace_back(cluster(), fault);
      pass(kRecoveryLimit + 2 * judged_time());
      for (InjectedGrayFault& fault : injected) fault.heal();
      pass(kRecoveryLimit);
      EXPECT_EQ(run_->demotions().count(), 0U) << run_->report();
    });
  }

  std::vector<GrayFault> on_each(const std::vector<std::string>& nodes, GrayKind kind,
                                 Duration delay) {
    std::vector<GrayFault> faults;
    for (const std::string& node : nodes) faults.push_back({kind, node, nodes, delay});
    return faults;
  }

  // The broker that `fault` gets demoted must serve again when another one loses its power.
  void expect_progress_without_second_broker(const GrayFault& fault,
                                             const std::vector<std::string>& victims) {
    for_each_seed([&] {
      InjectedGrayFault injected(cluster(), fault);
      pass(kRecoveryLimit);
      const std::set<BrokerId>& demoted = run_->demotions().ever_demoted();
      ASSERT_EQ(demoted.size(), 1U) << run_->report();
      const std::string victim = *std::ranges::find_if(victims, [&](const std::string& name) {
        return !demoted.contains(Cluster::broker_id(name));
      });
      cluster().cut_power(victim);
      ASSERT_EQ(complaints_after(kRecoveryLimit, /*may_be_slow=*/true), "") << run_->report();
      injected.heal();
      cluster().start(victim);
    });
  }

  std::unique_ptr<ProgressProbe> probe_;
  std::vector<Duration> healthy_;  // the longest wait of each of the probe's clients
};

// Places in by_role().
struct GrayLink {
  size_t from = 0;
  size_t to = 0;
  GrayKind kind = GrayKind::kCut;
};
constexpr const char* kGrayRoles[] = {"Broker1", "Broker2",  "Broker3",
                                      "Active",  "Standby1", "Standby2"};
constexpr size_t kGrayActive = 3;

std::vector<GrayLink> every_gray_link() {
  std::vector<GrayLink> links;
  for (size_t from = 0; from < std::size(kGrayRoles); ++from) {
    for (size_t to = 0; to < std::size(kGrayRoles); ++to) {
      if (from != to) links.push_back({from, to, GrayKind::kCutOneWay});
      if (from < to) links.push_back({from, to, GrayKind::kCut});
    }
  }
  return links;
}

class GrayLinkTest : public GrayFaultTest, public ::testing::WithParamInterface<GrayLink> {};

TEST_P(GrayLinkTest, I69_ClientsWorkWhileItIsCut) {
  const GrayLink link = GetParam();
  expect_progress_during(
      [&] { return GrayFault{link.kind, by_role()[link.from], {by_role()[link.to]}}; });
}

INSTANTIATE_TEST_SUITE_P(Each, GrayLinkTest, ::testing::ValuesIn(every_gray_link()),
                         [](const ::testing::TestParamInfo<GrayLink>& link) {
                           return absl::StrCat(kGrayRoles[link.param.from],
                                               link.param.kind == GrayKind::kCut ? "And" : "To",
                                               kGrayRoles[link.param.to]);
                         });

// The parameter is a place in by_role().
class GrayNodeTest : public GrayFaultTest, public ::testing::WithParamInterface<size_t> {
 protected:
  void expect_progress(GrayKind kind, Duration delay = Duration(0)) {
    expect_progress_during([&] { return GrayFault{kind, by_role()[GetParam()], {}, delay}; });
  }
  // Its links to the first `count` brokers other than itself are sick.
  void expect_progress_with_links(GrayKind kind, size_t count, Duration delay = Duration(0)) {
    expect_progress_during([&] {
      GrayFault fault{kind, by_role()[GetParam()], cluster().broker_names(), delay};
      std::erase(fault.peers, fault.node);
      fault.peers.resize(count);
      return fault;
    });
  }
};

TEST_P(GrayNodeTest, I69_ClientsWorkWhileItsDiskIsSlow) {
  expect_progress(GrayKind::kSlowDisk, milliseconds(200));
}

TEST_P(GrayNodeTest, I69_ClientsWorkWhileItsDiskIsVerySlow) {
  expect_progress(GrayKind::kSlowDisk, seconds(2));
}

TEST_P(GrayNodeTest, I69_ClientsWorkWhileItsDiskIsFull) { expect_progress(GrayKind::kFullDisk); }

TEST_P(GrayNodeTest, I69_ClientsWorkWhileItFlaps) {
  expect_progress(GrayKind::kFlapping, seconds(3));
}

TEST_P(GrayNodeTest, I69_ClientsWorkWhileItsLinkToABrokerIsSlow) {
  expect_progress_with_links(GrayKind::kSlowLink, 1, milliseconds(300));
}

TEST_P(GrayNodeTest, I69_ClientsWorkWhileItIsCutOffFromTwoBrokers) {
  expect_progress_with_links(GrayKind::kCut, 2);
}

TEST_P(GrayNodeTest, I69_ClientsWorkWhileItCannotSendToTwoBrokers) {
  expect_progress_with_links(GrayKind::kCutOneWay, 2);
}

INSTANTIATE_TEST_SUITE_P(Each, GrayNodeTest, ::testing::Values(0, 2, kGrayActive, kGrayActive + 1),
                         [](const ::testing::TestParamInfo<size_t>& place) {
                           return std::string(kGrayRoles[place.param]);
                         });

TEST_F(GrayFaultTest, I68_NoBrokerIsDemotedWhileAllDisksAreSlow) {
  expect_no_demotion_during(
      [&] { return on_each(cluster().broker_names(), GrayKind::kSlowDisk, milliseconds(400)); });
}

TEST_F(GrayFaultTest, I68_NoBrokerIsDemotedWhileAllLinksAreSlow) {
  expect_no_demotion_during(
      [&] { return on_each(cluster().broker_names(), GrayKind::kSlowLink, milliseconds(200)); });
}

// The simulator has no processors to overload. A machine without spare ones stalls all its nodes.
TEST_F(GrayFaultTest, I68_NoBrokerIsDemotedWhileAllNodesKeepStalling) {
  expect_no_demotion_during(
      [&] { return on_each(cluster().names(), GrayKind::kFlapping, milliseconds(1500)); });
}

TEST_F(GrayFaultTest, I69_ABrokerWithASlowDiskServesAgainWhenAnotherDies) {
  expect_progress_without_second_broker({GrayKind::kSlowDisk, "b1", {}, milliseconds(200)}, {"b2"});
}

TEST_F(GrayFaultTest, I69_ABrokerWithASlowLinkServesAgainWhenTheThirdDies) {
  expect_progress_without_second_broker({GrayKind::kSlowLink, "b1", {"b2"}, milliseconds(200)},
                                        {"b3"});
}

TEST_F(GrayFaultTest, I69_ABrokerThatIsCutOffServesAgainWhenTheLinksOtherEndDies) {
  expect_progress_without_second_broker({GrayKind::kCut, "b1", {"b2"}}, {"b1", "b2"});
}

TEST_F(GrayFaultTest, I69_ClientsWorkWhileLargeFramesToBothFollowersAreLost) {
  expect_demotion_during({GrayKind::kLargeFramesLost, "b1", {"b2", "b3"}}, kRecoveryLimit, 1);
}

TEST_F(GrayFaultTest, I69_ClientsWorkWhileLargeFramesToOneFollowerAreLost) {
  expect_demotion_during({GrayKind::kLargeFramesLost, "b1", {"b3"}}, kRecoveryLimit, 3);
}

TEST_F(GrayFaultTest, I69_ClientsWorkWhileADiskKeepsStalling) {
  expect_demotion_during({GrayKind::kStallingDisk, "b3", {}, seconds(1)}, kFlappingRecoveryLimit,
                         3);
}

TEST_F(GrayFaultTest, I69_ClientsWorkWhileALinkFlaps) {
  expect_demotion_during({GrayKind::kFlappingLink, "b1", {"b3"}, milliseconds(1500)},
                         kFlappingRecoveryLimit, 3);
}

TEST_F(GrayFaultTest, I69_ClientsWorkWhileABrokerKeepsPausingBriefly) {
  expect_demotion_during({GrayKind::kFlapping, "b1", {}, milliseconds(800)}, kFlappingRecoveryLimit,
                         1);
}

TEST_F(GrayFaultTest, I69_ClientsWorkWhileABrokerKeepsHangingAndRestarting) {
  expect_demotion_during({.kind = GrayKind::kHangLoop,
                          .node = "b3",
                          .delay = seconds(3),
                          .between_pauses = seconds(3)},
                         kFlappingRecoveryLimit, 3);
}

TEST_F(GrayFaultTest, I68_NoBrokerIsDemotedWhileAllDisksKeepStalling) {
  expect_no_demotion_during(
      [&] { return on_each(cluster().broker_names(), GrayKind::kStallingDisk, seconds(1)); });
}

// This also shows that the other cases would notice a policy that does nothing.
TEST_F(GrayFaultTest, I68_APolicyThatOnlyReportsLeavesTheClientsSlow) {
  for_each_seed(
      [&] {
        InjectedGrayFault injected(cluster(), {GrayKind::kSlowDisk, "b1", {}, milliseconds(200)});
        EXPECT_NE(complaints_after(kRecoveryLimit), "");
        ASSERT_NE(image(), nullptr);
        EXPECT_FALSE(image()->broker(BrokerId(1))->sickness.empty());
        injected.heal();
      },
      /*demotes=*/false);
}

}  // namespace
}  // namespace barnabas::simulation
