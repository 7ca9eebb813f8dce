#include "cli/kafka_tools/consumer/client_assignors.h"

#include <gtest/gtest.h>

#include <random>

#include "cli/kafka_tools/consumer/classic_messages.h"

namespace barnabas::cli::kafka_tools {
namespace {

Subscriber subscriber(std::string id, std::set<std::string> topics) {
  return {std::move(id), std::nullopt, std::move(topics), {}};
}

TEST(ClientAssignors, RangeSplitsEachTopicAndRoundRobinAlternates) {
  std::vector members = {subscriber("b", {"s", "t"}), subscriber("a", {"s", "t", "missing"})};
  const PartitionCounts topics = {{"s", 3}, {"t", 3}};
  EXPECT_EQ(assign_partitions("range", members, topics)["b"], (PartitionSet{{"s", 2}, {"t", 2}}));
  EXPECT_EQ(assign_partitions("roundrobin", members, topics)["b"],
            (PartitionSet{{"s", 1}, {"t", 0}, {"t", 2}}));
  members[0].instance_id = "static";
  EXPECT_EQ(assign_partitions("range", members, topics)["a"], (PartitionSet{{"s", 2}, {"t", 2}}));
}

TEST(ClientAssignors, StickyMovesPartitionsOnlyToANewMember) {
  std::vector<Subscriber> members;
  for (size_t count = 1; count < 12; ++count) {
    members.push_back(subscriber(std::to_string(count), {"t"}));
    auto assigned = assign_partitions("sticky", members, {{"t", 50}});
    EXPECT_EQ(assigned[members.back().id].size(), 50 / count);
    for (Subscriber& member : members) {
      EXPECT_TRUE(member.owned.empty() || std::ranges::includes(member.owned, assigned[member.id]));
      member.owned = assigned[member.id];
    }
  }
}

TEST(ClientAssignors, RandomGroupsConvergeOnOneSubscribedOwnerPerPartition) {
  std::mt19937 random(1);
  for (const std::string assignor : {"range", "roundrobin", "sticky", "cooperative-sticky"}) {
    std::vector members = {subscriber("all", {"0", "1", "2"}), subscriber("a", {}),
                           subscriber("b", {}), subscriber("c", {})};
    for (int change = 0; change < 200; ++change) {
      members[1 + random() % 3].topics = {std::to_string(random() % 4),
                                          std::to_string(random() % 4)};
      PartitionSet all;
      for (int round = 0; round < 10 && all.size() < 20; ++round) {
        PartitionSet held;
        for (const Subscriber& member : members)
          held.insert(member.owned.begin(), member.owned.end());
        auto assigned = assign_partitions(assignor, members, {{"0", 1}, {"1", 7}, {"2", 12}});
        all.clear();
        for (Subscriber& member : members) {
          for (const TopicPartition& one : assigned[member.id]) {
            ASSERT_TRUE(all.insert(one).second && member.topics.contains(one.topic));
            ASSERT_FALSE(assignor == "cooperative-sticky" && held.contains(one) &&
                         !member.owned.contains(one));
          }
          member.owned = decode_assignment(encode_assignment(assigned[member.id]));
          const std::string bytes = encode_subscription(assignor, member, "rack");
          ASSERT_EQ(decode_subscription(assignor, bytes)->owned, assigned[member.id]);
          ASSERT_FALSE(
              decode_subscription(assignor, bytes.substr(0, random() % bytes.size())).has_value());
        }
      }
      ASSERT_EQ(all.size(), 20U) << assignor;
    }
  }
}

}  // namespace

}  // namespace barnabas::cli::kafka_tools
