// A choice of partitions, such as "0,1,4-7".

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace barnabas::console {

inline constexpr size_t kMaxPartitionRanges = 1000;

struct PartitionList {
  std::vector<std::pair<int32_t, int32_t>> ranges;  // first and last; none: all partitions

  // Commas or spaces separate the ranges.
  static std::optional<PartitionList> parse(const std::string& text);
  bool contains(int32_t partition) const;
};

}  // namespace barnabas::console
