#include "common/limits/memory_budget.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <list>
#include <string>
#include <vector>

#include "common/limits/memory_config.h"
#include "common/limits/memory_report.h"
#include "common/metrics/conditions.h"
#include "common/random.h"
#include "common/sim/simulation.h"

namespace barnabas {
namespace {

// Connections may hold 4,000 bytes, and one user 1,000 of them. Coordinators may hold 2,000.
class MemoryBudgetTest : public ::testing::Test {
 protected:
  MemoryCharge& connect(const std::string& user, const std::string& name, size_t bytes) {
    MemoryCharge& charge = charges.emplace_back(budget.get(), MemoryUse::kConnections, user,
                                                [this, name] { evicted.push_back(name); });
    charge.set(bytes);
    return charge;
  }

  std::shared_ptr<MemoryBudget> budget = std::make_shared<MemoryBudget>(8000, 1000);
  std::vector<std::string> evicted;
  std::list<MemoryCharge> charges;
};

TEST_F(MemoryBudgetTest, AUserIsSlowedAtHalfOfItsShareAndOthersAreNot) {
  EXPECT_EQ(connect("a", "a1", 200).room(), 300U);
  EXPECT_EQ(connect("a", "a2", 300).room(), 0U);
  EXPECT_EQ(connect("b", "b1", 0).room(), 500U);
  EXPECT_TRUE(evicted.empty());
}

TEST_F(MemoryBudgetTest, BeyondItsShareAUserLosesItsOldestLargeConnection) {
  connect("a", "small", 50);
  connect("a", "old", 300);
  connect("a", "new", 400);
  connect("a", "newest", 300);
  EXPECT_EQ(evicted, std::vector<std::string>{"old"});
  EXPECT_EQ(budget->usage(MemoryUse::kConnections).last_refused, "a");
}

TEST_F(MemoryBudgetTest, OneResponseMayExceedTheShare) {
  connect("a", "alone", 1500);
  EXPECT_TRUE(evicted.empty());
}

TEST_F(MemoryBudgetTest, AFullNodeTakesFromTheHeaviestUser) {
  connect("heavy", "heavy", 900);
  for (int user = 0; user < 10; ++user) connect(std::to_string(user), "light", 300);
  EXPECT_EQ(charges.back().room(), 0U);
  EXPECT_GT(connect("idle", "idle", 0).room(), 0U);
  connect("last", "last", 300);
  EXPECT_EQ(evicted, std::vector<std::string>{"heavy"});
}

TEST_F(MemoryBudgetTest, StateIsRefusedButALightUserStillGetsSome) {
  MemoryCharge a(budget.get(), MemoryUse::kCoordinators, "a");
  MemoryCharge b(budget.get(), MemoryUse::kCoordinators, "b");
  MemoryCharge c(budget.get(), MemoryUse::kCoordinators, "c");
  EXPECT_TRUE(a.try_set(1000) && b.try_set(1000));
  EXPECT_FALSE(a.try_set(1001));
  EXPECT_FALSE(c.try_set(500));
  EXPECT_TRUE(c.try_set(30));
  EXPECT_TRUE(a.try_set(1200, /*overdraws=*/true));
  EXPECT_TRUE(a.try_set(1100));
}

TEST_F(MemoryBudgetTest, WhatStaysAfterEvictionsIsWithinTheLimitAndAllIsReturned) {
  const auto random = seeded_random(5);
  std::vector<MemoryCharge> held(40);
  for (int step = 0; step < 20'000; ++step) {
    const size_t at = random->below(held.size());
    if (held[at].bytes() == 0) {
      held[at] = {budget.get(), MemoryUse::kConnections, std::to_string(random->below(8)),
                  [this, at] { evicted.push_back(std::to_string(at)); }};
    }
    held[at].set(random->below(700));
    for (const std::string& gone : std::exchange(evicted, {})) held[std::stoul(gone)] = {};
    size_t sum = 0;
    for (const MemoryCharge& charge : held) sum += charge.bytes();
    ASSERT_EQ(budget->usage(MemoryUse::kConnections).bytes, sum);
    ASSERT_LE(sum, 4000U);
  }
  held.clear();
  EXPECT_EQ(budget->usage(MemoryUse::kConnections).bytes, 0U);
}

TEST_F(MemoryBudgetTest, ARefusalIsAConditionForAWhile) {
  Simulation simulation(1);
  Conditions conditions;
  watch_memory(budget, simulation.start_node("node").clock(), conditions);
  EXPECT_TRUE(conditions.list().empty());
  connect("a", "first", 600);
  EXPECT_TRUE(conditions.list().contains(Condition::kClientMemoryHigh));
  connect("a", "second", 600);
  charges.clear();
  EXPECT_TRUE(conditions.list().at(Condition::kClientsRefused).starts_with("a was refused"));
  simulation.run_for(2 * kRefusalShownFor);
  EXPECT_TRUE(conditions.list().empty());
}

TEST(MemoryConfig, AUsersShareOnABrokerFollowsTheMemoryUnlessItIsSet) {
  const auto share = [](const MemoryConfig& config, size_t gibibytes) {
    return make_broker_budget(config, gibibytes << 30)->usage(MemoryUse::kConnections).user_limit;
  };
  MemoryConfig config;
  EXPECT_EQ(share(config, 2), kBrokerUserBytes);
  EXPECT_EQ(share(config, 64), size_t{4} << 30);
  config.node_bytes = int64_t{8} << 30;
  EXPECT_EQ(share(config, 64), size_t{1} << 30);
  config.user_bytes = int64_t{16} << 20;
  EXPECT_EQ(share(config, 64), size_t{16} << 20);
}

TEST(ProcessMemoryLimit, IsTheLeastOfItsCgroupAndTheParents) {
  const std::string root = ::testing::TempDir() + "/cgroups";
  const auto put = [&](const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root + path).parent_path());
    std::ofstream(root + path) << text << "\n";
  };
  put("/proc/self/cgroup", "0::/pod/container");
  put("/sys/fs/cgroup/pod/container/memory.max", "max");
  EXPECT_GT(process_memory_limit(root), 5000U);
  put("/sys/fs/cgroup/pod/memory.max", "5000");
  EXPECT_EQ(process_memory_limit(root), 5000U);
  put("/proc/self/cgroup", "4:memory:/docker/1\n3:cpu:/");
  put("/sys/fs/cgroup/memory/memory.limit_in_bytes", "3000");
  EXPECT_EQ(process_memory_limit(root), 3000U);
}

}  // namespace
}  // namespace barnabas
