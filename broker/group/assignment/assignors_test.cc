#include "broker/group/assignment/assignors.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <map>
#include <numeric>

#include "common/random.h"

namespace barnabas::group {
namespace {

// A group whose assignment feeds into the next one.
struct AssignedGroup {
  void add_topic(int32_t partitions) {
    const size_t n = topics.size();
    const std::array<uint8_t, 16> id{static_cast<uint8_t>(n * 101), static_cast<uint8_t>(n >> 8U),
                                     1};
    topics.push_back({Uuid(id), "topic" + std::to_string(n), partitions});
  }
  void add_member(std::vector<uint32_t> subscription) {
    subscriptions.push_back(std::move(subscription));
    sets.emplace_back();
  }
  void remove_member(size_t member) {
    subscriptions.erase(subscriptions.begin() + static_cast<std::ptrdiff_t>(member));
    sets.erase(sets.begin() + static_cast<std::ptrdiff_t>(member));
  }
  std::vector<uint32_t> all_topics() const {
    std::vector<uint32_t> all(topics.size());
    std::iota(all.begin(), all.end(), 0);
    return all;
  }
  bool subscribes(size_t member, const Uuid& id) const {
    return std::ranges::any_of(subscriptions[member],
                               [&](uint32_t t) { return topics[t].id == id; });
  }

  // Returns how many partitions a member has lost.
  size_t assign(std::vector<PartitionSet> (*assignor)(const AssignorInput&)) {
    AssignorInput input{topics, subscriptions, {}};
    for (uint32_t member = 0; member < sets.size(); ++member) {
      input.members.push_back({member, &sets[member]});
    }
    const std::vector<PartitionSet> before = std::exchange(sets, assignor(input));
    size_t lost = 0;
    for (size_t member = 0; member < sets.size(); ++member) {
      for (const PartitionId& id : before[member]) lost += contains(sets[member], id) ? 0 : 1;
    }
    return lost;
  }

  void expect_complete() const {
    std::map<PartitionId, int> owners;
    for (size_t member = 0; member < sets.size(); ++member) {
      ASSERT_TRUE(std::is_sorted(sets[member].begin(), sets[member].end()));
      for (const PartitionId& id : sets[member]) {
        ASSERT_TRUE(subscribes(member, id.topic));
        ++owners[id];
      }
    }
    std::map<PartitionId, int> expected;
    for (const TopicInfo& topic : topics) {
      bool subscribed = false;
      for (size_t m = 0; m < sets.size() && !subscribed; ++m) subscribed = subscribes(m, topic.id);
      for (int32_t index = 0; subscribed && index < topic.partitions; ++index) {
        expected[{topic.id, index}] = 1;
      }
    }
    ASSERT_TRUE(owners == expected);
  }

  void expect_balanced() const {
    for (const PartitionSet& set : sets) {
      for (size_t other = 0; other < sets.size(); ++other) {
        if (set.size() < sets[other].size() + 2) continue;
        for (const PartitionId& id : set) ASSERT_FALSE(subscribes(other, id.topic));
      }
    }
  }

  std::vector<TopicInfo> topics;
  std::vector<std::vector<uint32_t>> subscriptions;
  std::vector<PartitionSet> sets;
};

std::vector<int32_t> indexes_of(const PartitionSet& set, const TopicInfo& topic) {
  std::vector<int32_t> indexes;
  for (const PartitionId& id : set) {
    if (id.topic == topic.id) indexes.push_back(id.index);
  }
  return indexes;
}

void change_randomly(AssignedGroup& group, Random& random, bool equal_subscriptions) {
  const auto subscription = [&] {
    std::vector<uint32_t> topics = group.all_topics();
    if (!equal_subscriptions) std::erase_if(topics, [&](uint32_t) { return random.chance(45); });
    return topics;
  };
  const uint64_t draw = group.sets.empty() ? 0 : random.below(5);
  if (draw < 2) return group.add_member(subscription());
  const size_t member = random.below(group.sets.size());
  if (draw == 2) group.remove_member(member);
  if (draw == 3) group.subscriptions[member] = subscription();
  if (draw == 4) {
    group.topics[random.below(group.topics.size())].partitions +=
        static_cast<int32_t>(random.below(6));
  }
}

AssignedGroup with_random_topics(Random& random) {
  AssignedGroup group;
  for (uint64_t n = random.below(5) + 1; n > 0; --n) {
    group.add_topic(static_cast<int32_t>(random.below(15)) + 1);
  }
  return group;
}

// The fewest partitions that members must lose before they differ by at most one.
size_t fewest_losses(const AssignedGroup& group) {
  size_t partitions = 0;
  for (const TopicInfo& topic : group.topics) partitions += static_cast<size_t>(topic.partitions);
  std::vector<size_t> loads;
  for (const PartitionSet& set : group.sets) loads.push_back(set.size());
  std::sort(loads.rbegin(), loads.rend());
  size_t losses = 0;
  for (size_t i = 0; i < loads.size(); ++i) {
    const size_t quota = partitions / loads.size() + (i < partitions % loads.size() ? 1 : 0);
    losses += loads[i] - std::min(loads[i], quota);
  }
  return losses;
}

TEST(UniformAssignor, IsCompleteBalancedAndStickyInRandomHistories) {
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    const auto random = seeded_random(seed);
    const bool equal = seed % 2 == 0;
    AssignedGroup group = with_random_topics(*random);
    for (int step = 0; step < 25; ++step) {
      change_randomly(group, *random, equal);
      const size_t fewest = fewest_losses(group);
      const size_t lost = group.assign(assign_uniform);
      ASSERT_TRUE(!equal || lost == fewest) << lost << " moved instead of " << fewest;
      ASSERT_NO_FATAL_FAILURE(group.expect_complete());
      ASSERT_NO_FATAL_FAILURE(group.expect_balanced());
      ASSERT_EQ(group.assign(assign_uniform), 0U) << "nothing has changed";
    }
  }
}

TEST(UniformAssignor, SpreadsEachTopicWhenAMemberJoins) {
  AssignedGroup group;
  group.add_topic(10);
  group.add_topic(10);
  for (int member = 0; member < 2; ++member) {
    group.add_member({0, 1});
    group.assign(assign_uniform);
  }
  EXPECT_EQ(indexes_of(group.sets[1], group.topics[0]).size(), 5U);
  EXPECT_EQ(indexes_of(group.sets[1], group.topics[1]).size(), 5U);
  EXPECT_EQ(indexes_of(group.sets[0], group.topics[1]), (std::vector<int32_t>{0, 1, 2, 3, 4}));
}

TEST(UniformAssignor, RepairsAPreviousAssignmentThatIsInvalid) {
  AssignedGroup group;
  group.add_topic(4);
  const Uuid topic = group.topics[0].id;
  for (int member = 0; member < 2; ++member) {
    group.add_member({0});
    group.sets.back() = {{Uuid(), 0}, {topic, -1}, {topic, 0}, {topic, 4}};
  }
  group.assign(assign_uniform);
  group.expect_complete();
  group.expect_balanced();
}

TEST(UniformAssignor, MovesFourOf5000PartitionsWhenMember1001Joins) {
  for (const bool equal : {true, false}) {
    AssignedGroup group;
    for (int topic = 0; topic < 10; ++topic) group.add_topic(500);
    for (uint32_t member = 0; member < 1000; ++member) {
      std::vector<uint32_t> topics = group.all_topics();
      if (!equal) std::erase(topics, member % 10);
      group.add_member(topics);
    }
    group.assign(assign_uniform);
    for (const PartitionSet& set : group.sets) ASSERT_EQ(set.size(), 5U);
    group.add_member(group.all_topics());
    EXPECT_EQ(group.assign(assign_uniform), 4U);
    group.expect_complete();
  }
}

TEST(RangeAssignor, GivesTheFirstMembersTheLongerRangesOfEachTopic) {
  AssignedGroup group;
  group.add_topic(5);
  group.add_topic(5);
  group.add_topic(1);
  group.add_member({0, 1});
  group.add_member({0, 1, 2});
  group.assign(assign_range);
  for (const size_t topic : {0, 1}) {
    EXPECT_EQ(indexes_of(group.sets[0], group.topics[topic]), (std::vector{0, 1, 2}));
    EXPECT_EQ(indexes_of(group.sets[1], group.topics[topic]), (std::vector{3, 4}));
  }
  EXPECT_EQ(indexes_of(group.sets[1], group.topics[2]), std::vector{0});
}

TEST(RangeAssignor, IsCompleteAndContiguousInRandomHistories) {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    const auto random = seeded_random(seed);
    AssignedGroup group = with_random_topics(*random);
    for (int step = 0; step < 15; ++step) {
      change_randomly(group, *random, seed % 2 == 0);
      group.assign(assign_range);
      ASSERT_NO_FATAL_FAILURE(group.expect_complete());
      for (const TopicInfo& topic : group.topics) {
        int32_t next = 0;
        for (const PartitionSet& set : group.sets) {
          for (const int32_t index : indexes_of(set, topic)) ASSERT_EQ(index, next++);
        }
      }
    }
  }
}

}  // namespace
}  // namespace barnabas::group
