#include "broker/group/share/share_assignor.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

namespace barnabas::group {
namespace {

PartitionSet first_partitions(size_t count) {
  PartitionSet set;
  for (size_t i = 0; i < count; ++i) set.push_back({Uuid(), static_cast<int32_t>(i)});
  return set;
}

TEST(ShareAssignor, CoversBalancesAndIsStable) {
  for (uint32_t seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    std::vector<PartitionSet> members;
    size_t count = 1;
    for (int step = 0; step < 30; ++step) {
      if (random() % 4 == 0) count = 1 + random() % 12;
      if (members.size() > 1 && random() % 3 == 0) {
        members.erase(members.begin() + static_cast<ptrdiff_t>(random() % members.size()));
      } else {
        members.emplace_back();
      }
      const PartitionSet partitions = first_partitions(count);
      members = assign_shares(partitions, members);
      std::map<PartitionId, size_t> holders;
      const auto [least, most] = std::ranges::minmax(members, {}, &PartitionSet::size);
      ASSERT_GE(least.size(), 1U) << seed;
      ASSERT_LE(most.size() - least.size(), 1U) << seed;
      for (const PartitionSet& assigned : members) {
        for (const PartitionId& id : assigned) ++holders[id];
      }
      ASSERT_EQ(holders.size(), count) << seed;
      for (const PartitionId& id : partitions) {
        ASSERT_EQ(holders[id], (members.size() + count - 1) / count) << seed;
      }
      ASSERT_EQ(assign_shares(partitions, members), members) << seed;
    }
  }
}

TEST(ShareAssignor, AJoinMovesOnlyTheNewMembersPartitions) {
  const PartitionSet partitions = first_partitions(12);
  std::vector<PartitionSet> before = assign_shares(partitions, std::vector<PartitionSet>(3));
  before.insert(before.begin(), PartitionSet());
  const std::vector<PartitionSet> after = assign_shares(partitions, before);
  for (size_t i = 1; i < after.size(); ++i) EXPECT_TRUE(std::ranges::includes(before[i], after[i]));
}

}  // namespace
}  // namespace barnabas::group
