// A set of partitions, named by topic id.

#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <utility>
#include <vector>

#include "common/uuid.h"

namespace barnabas::group {

struct PartitionId {
  Uuid topic;
  int32_t index = 0;

  friend auto operator<=>(const PartitionId&, const PartitionId&) = default;
  template <class H>
  friend H AbslHashValue(H h, const PartitionId& id) {
    return H::combine(std::move(h), id.topic, id.index);
  }
};

// Sorted, without duplicates.
using PartitionSet = std::vector<PartitionId>;

inline void normalize(PartitionSet& set) {
  std::sort(set.begin(), set.end());
  set.erase(std::unique(set.begin(), set.end()), set.end());
}

inline bool contains(const PartitionSet& set, const PartitionId& id) {
  return std::binary_search(set.begin(), set.end(), id);
}

// From a message's list of {topic_id, partitions}.
template <class Topics>
PartitionSet partition_set_of(const Topics& topics) {
  PartitionSet set;
  for (const auto& topic : topics) {
    for (const int32_t index : topic.partitions) set.push_back({topic.topic_id, index});
  }
  normalize(set);
  set.shrink_to_fit();
  return set;
}

// Fills a message's empty list of {topic_id, partitions}.
template <class Topics>
void write_partition_set(const PartitionSet& set, Topics& topics) {
  for (const PartitionId& id : set) {
    if (topics.empty() || topics.back().topic_id != id.topic) {
      topics.emplace_back().topic_id = id.topic;
    }
    topics.back().partitions.push_back(id.index);
  }
}

}  // namespace barnabas::group
