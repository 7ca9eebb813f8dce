#include "cli/commands/moves/disk_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace barnabas::cli {
namespace {

using client::BrokerDisks;
using client::LogDirectory;

LogDirectory disk(const std::string& path, int64_t total, const std::vector<int64_t>& sizes) {
  LogDirectory out{path, total};
  for (int32_t index = 0; const int64_t bytes : sizes) out.replicas[{path, index++}] = bytes;
  out.free_bytes = total - out.replica_bytes();
  return out;
}

BrokerDisks after(BrokerDisks disks, const DiskMoves& moves) {
  for (LogDirectory& one : disks.directories) {
    for (const DiskMove& move : moves) {
      if (move.from == one.path) one.replicas.erase(move.replica);
      if (move.to == one.path) one.replicas[move.replica] = move.bytes;
    }
  }
  return disks;
}

using Sizes = std::vector<int64_t>;

Sizes balanced(const BrokerDisks& disks) {
  const BrokerDisks result = after(disks, plan_disk_balance(disks, 0));
  Sizes out;
  for (const LogDirectory& one : result.directories) out.push_back(one.replica_bytes());
  return out;
}

TEST(DiskPlan, FillsNewDisksInProportionToTheirSpace) {
  const LogDirectory full = disk("/a", 1000, Sizes(12, 50));
  EXPECT_EQ(balanced({1, {full, disk("/b", 2000, {})}}), (Sizes{200, 400}));
  EXPECT_EQ(balanced({1, {full, disk("/b", 1000, {}), disk("/c", 1000, {})}}),
            (Sizes{200, 200, 200}));
  const LogDirectory with_other_files{"/b", 1000, 200};
  EXPECT_EQ(balanced({1, {full, with_other_files}}), (Sizes{500, 100}));
}

TEST(DiskPlan, EvensOutBytesOnASharedFileSystem) {
  BrokerDisks disks{1, {disk("/a", 1000, Sizes(12, 50)), {"/b", 1000, 399}}};
  EXPECT_EQ(balanced(disks), (Sizes{300, 300}));
  EXPECT_TRUE(plan_disk_balance(after(disks, plan_disk_balance(disks, 0)), 0).empty());
}

TEST(DiskPlan, MakesFewMoves) {
  const auto count = [](const Sizes& first, const Sizes& second) {
    return plan_disk_balance({1, {disk("/a", 9000, first), disk("/b", 9000, second)}}, 0).size();
  };
  EXPECT_EQ(count({100, 100, 400, 100, 100}, {}), 1);
  EXPECT_EQ(count({1000, 1, 1, 0}, {}), 0);
  EXPECT_EQ(count({1000, 20, 20}, {1000}), 0);
}

TEST(DiskPlan, CountsMovesUnderWayAtTheirDestination) {
  BrokerDisks disks{1, {disk("/a", 1000, {300, 300}), disk("/b", 1000, {})}};
  disks.directories[1].futures[{"/a", 0}] = 0;
  EXPECT_TRUE(plan_disk_balance(disks, 0).empty());
  EXPECT_EQ(plan_disk_drain(disks, disks.directories[0], 400).value().size(), 1);
  EXPECT_FALSE(plan_disk_drain(disks, disks.directories[0], 401).has_value());
}

TEST(DiskPlan, ADrainSpreadsEmptyReplicas) {
  const BrokerDisks disks{1,
                          {disk("/a", 1000, {0, 0}), disk("/b", 1000, {}), disk("/c", 1000, {})}};
  const DiskMoves moves = plan_disk_drain(disks, disks.directories[0], -1).value();
  EXPECT_NE(moves.at(0).to, moves.at(1).to);
}

// No two have the same size, so none share a file system.
BrokerDisks random_disks(std::mt19937& random) {
  const auto below = [&](int64_t limit) { return static_cast<int64_t>(random()) % limit; };
  BrokerDisks disks{1, {}};
  for (int64_t left = 2 + below(5); left > 0; --left) {
    const int64_t total = 100'000 * (1 + below(8)) + left;
    Sizes sizes(static_cast<size_t>(below(30)));
    for (int64_t& bytes : sizes) bytes = below(total / std::ssize(sizes)) >> below(3);
    disks.directories.push_back(disk("/" + std::to_string(left), total, sizes));
    disks.directories.back().cordoned = below(8) == 0;
  }
  disks.directories.push_back({.path = "/offline", .online = false});
  return disks;
}

void expect_feasible(const BrokerDisks& disks, const DiskMoves& moves, int64_t reserve) {
  std::set<client::TopicPartition> moved;
  std::map<std::string, int64_t> added;
  for (const DiskMove& move : moves) {
    EXPECT_TRUE(moved.insert(move.replica).second);
    EXPECT_EQ(disks.find(move.from)->replicas.at(move.replica), move.bytes);
    EXPECT_NE(move.from, move.to);
    EXPECT_TRUE(disks.find(move.to)->takes_replicas());
    added[move.to] += move.bytes;
    EXPECT_LE(added[move.to], disks.find(move.to)->free_bytes - reserve);
  }
}

double spread(const BrokerDisks& disks) {
  double least = 1, most = 0;
  for (const LogDirectory& one : disks.directories) {
    if (!one.takes_replicas()) continue;
    const double share =
        static_cast<double>(one.replica_bytes()) / static_cast<double>(one.total_bytes);
    least = std::min(least, share);
    most = std::max(most, share);
  }
  return std::max(most - least, 0.0);
}

TEST(DiskPlan, RandomPlansAreFeasibleAndNarrowTheSpread) {
  double spread_before = 0, spread_after = 0;
  int drained = 0;
  for (uint32_t seed = 0; seed < 500; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const BrokerDisks disks = random_disks(random);
    const auto reserve = static_cast<int64_t>(random() % 90'000);
    const DiskMoves moves = plan_disk_balance(disks, reserve);
    expect_feasible(disks, moves, reserve);
    for (const DiskMove& move : moves) EXPECT_FALSE(disks.find(move.from)->cordoned);
    EXPECT_LE(spread(after(disks, moves)), spread(disks));
    spread_before += spread(disks);
    spread_after += spread(after(disks, moves));

    const auto drain = plan_disk_drain(disks, disks.directories[0], reserve);
    if (!drain.has_value()) continue;
    ++drained;
    expect_feasible(disks, *drain, reserve);
    EXPECT_TRUE(after(disks, *drain).directories[0].replicas.empty());
  }
  EXPECT_LT(spread_after, spread_before / 2);
  EXPECT_GT(drained, 250);
}

}  // namespace
}  // namespace barnabas::cli
