// The work of a topic's deletion and of a scrape does not grow with the other committed offsets.

#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <string>

#include "broker/group/state/group_table.h"

namespace barnabas::group {
namespace {

void store_offset(GroupTable& table, const std::string& group, const std::string& topic,
                  int32_t partition, std::optional<StoredOffset> value = StoredOffset()) {
  table.commit_offset(table.find_or_create(group), {topic, partition, std::move(value)}, 0);
}

TEST(OffsetCosts, ADeletionFindsTheGroupsOfItsTopicWithoutVisitingOthers) {
  for (const int groups : {10, 100}) {
    GroupTable table{Options()};
    for (int group = 0; group < groups; ++group) {
      for (int32_t index = 0; index < 5; ++index) {
        store_offset(table, std::to_string(group), "busy", index);
      }
    }
    for (const int32_t index : {0, 1, 1}) store_offset(table, "3", "deleted", index);
    int calls = 0;
    const auto concerned = [&] {
      return table.groups_with_offsets([&](const std::string& topic, const Uuid&) {
        ++calls;
        return topic == "deleted";
      });
    };
    EXPECT_EQ(concerned(), std::set<std::string>{"3"});
    EXPECT_EQ(calls, 2);
    store_offset(table, "3", "deleted", 0, std::nullopt);
    EXPECT_EQ(concerned(), std::set<std::string>{"3"});
    store_offset(table, "3", "deleted", 1, std::nullopt);
    EXPECT_TRUE(concerned().empty());
  }
}

TEST(OffsetCosts, AScrapeCopiesOnlyTheOffsetsOfGroupsThatHaveCommittedSince) {
  GroupTable table{Options()};
  store_offset(table, "g", "t", 0);
  const GroupOffsets& offsets = table.lookup("g")->offsets;
  const Positions first = offsets.positions();
  EXPECT_EQ(offsets.positions(), first);
  store_offset(table, "g", "t", 1);
  EXPECT_EQ(first->at(0).offsets.size(), 1U);
  EXPECT_EQ(offsets.positions()->at(0).offsets.size(), 2U);
}

TEST(OffsetCosts, TheRunningSizeFollowsAppendsAndCommits) {
  GroupOffsets offsets;
  offsets.commit({"t", 0, StoredOffset{1, 0, "four"}}, 0);
  offsets.commit({"t", 1, StoredOffset{1, 0, "four"}}, 0);
  offsets.append({"t", 0, std::nullopt}, 1);
  offsets.append({"t", 1, StoredOffset{2, 0, "x"}}, 1);
  EXPECT_EQ(offsets.committed_count(), 2U);
  EXPECT_EQ(offsets.working_size().offsets, 1U);
  EXPECT_EQ(offsets.working_size().metadata_bytes, 1U);
  offsets.commit({"t", 0, std::nullopt}, 1);
  offsets.commit({"t", 1, StoredOffset{2, 0, "x"}}, 1);
  EXPECT_EQ(offsets.committed_count(), 1U);
  EXPECT_EQ(offsets.working_size().metadata_bytes, 1U);
}

}  // namespace
}  // namespace barnabas::group
