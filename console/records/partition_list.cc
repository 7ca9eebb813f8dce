#include "console/records/partition_list.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>

#include <algorithm>

namespace barnabas::console {

std::optional<PartitionList> PartitionList::parse(const std::string& text) {
  PartitionList list;
  for (const absl::string_view part :
       absl::StrSplit(text, absl::ByAnyChar(", "), absl::SkipEmpty())) {
    const size_t dash = part.find('-');
    auto& [first, last] = list.ranges.emplace_back();
    if (!absl::SimpleAtoi(part.substr(0, dash), &first) ||
        !absl::SimpleAtoi(dash == part.npos ? part : part.substr(dash + 1), &last) ||
        last < first || list.ranges.size() > kMaxPartitionRanges) {
      return std::nullopt;
    }
  }
  return list;
}

bool PartitionList::contains(int32_t partition) const {
  return ranges.empty() || std::ranges::any_of(ranges, [&](const auto& range) {
           return range.first <= partition && partition <= range.second;
         });
}

}  // namespace barnabas::console
