#include "console/api/lag_order.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

namespace barnabas::console {

std::string sort_by_lag(std::vector<client::GroupListing>& groups, ReadLags read_lags) {
  constexpr size_t kGroupsAtOnce = 50;  // memory holds the offsets of these only
  const size_t count = std::min(groups.size(), kMaxSortedGroups);
  GroupLags lags;
  for (size_t next = 0; next < count;) {
    std::vector<std::string> names;
    while (next < count && names.size() < kGroupsAtOnce) names.push_back(groups[next++].id);
    auto read = read_lags(names);
    if (!read) return "the list is not sorted by lag: " + read.error().came_back;
    lags.merge(read.value());
  }
  std::ranges::stable_sort(groups, std::greater(), [&](const client::GroupListing& group) {
    const auto found = lags.find(group.id);
    return found == lags.end() ? -1 : found->second;
  });
  return count == groups.size()
             ? ""
             : absl::StrCat("only the first ", count, " groups are sorted by lag");
}

}  // namespace barnabas::console
