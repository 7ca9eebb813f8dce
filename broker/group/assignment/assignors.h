// The server-side assignors of the consumer protocol. Both are deterministic, and give each
// partition of a subscribed topic to exactly one of the topic's subscribers.

#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/group/assignment/catalog.h"
#include "broker/group/assignment/partition_set.h"

namespace barnabas::group {

inline constexpr std::string_view kRangeAssignor = "range";

struct AssignorInput {
  struct Member {
    uint32_t subscription = 0;  // an index into `subscriptions`
    // The previous target. It may name partitions that are gone, or that other members name too.
    const PartitionSet* previous = nullptr;
  };

  std::vector<TopicInfo> topics;
  std::vector<std::vector<uint32_t>> subscriptions;  // each: sorted indexes into `topics`
  std::vector<Member> members;
};

// The results have one set for each member, in the input's order.

// Balances the number of partitions per member, and otherwise leaves partitions where they are.
// With equal subscriptions, members differ by at most one partition and the fewest possible move.
// Otherwise no member keeps a partition that a member with two fewer could take, unless that takes
// more than kMaxBalancingPasses.
std::vector<PartitionSet> assign_uniform(const AssignorInput& input);
inline constexpr int kMaxBalancingPasses = 64;

// Gives each subscriber, in the input's order, a contiguous range of each topic. Topics with equal
// partition counts and subscribers are therefore co-partitioned.
std::vector<PartitionSet> assign_range(const AssignorInput& input);

}  // namespace barnabas::group
