#include "broker/group/share/share_assignor.h"

#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <utility>

namespace barnabas::group {

std::vector<PartitionSet> assign_shares(const PartitionSet& partitions,
                                        const std::vector<PartitionSet>& previous) {
  const size_t members = previous.size();
  std::vector<PartitionSet> assigned(members);
  if (members == 0 || partitions.empty()) return assigned;
  const size_t sharing = (members + partitions.size() - 1) / partitions.size();
  const size_t slots = sharing * partitions.size();
  std::vector<std::vector<size_t>> holders(partitions.size());

  const auto may_take = [&](size_t member, size_t partition) {
    const std::vector<size_t>& taken = holders[partition];
    return taken.size() < sharing && std::ranges::find(taken, member) == taken.end();
  };
  const auto take = [&](size_t member, size_t partition) {
    holders[partition].push_back(member);
    assigned[member].push_back(partitions[partition]);
  };
  const auto keep = [&](size_t member, size_t limit) {
    for (const PartitionId& id : previous[member]) {
      if (assigned[member].size() == limit) return;
      const auto found = std::ranges::lower_bound(partitions, id);
      if (found == partitions.end() || *found != id) continue;
      const auto partition = static_cast<size_t>(found - partitions.begin());
      if (may_take(member, partition)) take(member, partition);
    }
  };
  const size_t even_share = slots / members;
  for (size_t member = 0; member < members; ++member) keep(member, even_share);
  for (size_t member = 0, spare = slots % members; member < members && spare > 0; ++member) {
    keep(member, even_share + 1);
    if (assigned[member].size() > even_share) --spare;
  }

  std::set<std::pair<size_t, size_t>> by_load;  // (partitions, member)
  for (size_t member = 0; member < members; ++member) {
    by_load.emplace(assigned[member].size(), member);
  }
  for (size_t partition = 0; partition < partitions.size(); ++partition) {
    while (holders[partition].size() < sharing) {
      const auto least = std::ranges::find_if(
          by_load, [&](const auto& entry) { return may_take(entry.second, partition); });
      CHECK(least != by_load.end());
      const size_t member = least->second;
      by_load.erase(least);
      take(member, partition);
      by_load.emplace(assigned[member].size(), member);
    }
  }
  CHECK_LE(by_load.rbegin()->first - by_load.begin()->first, 1U);
  for (PartitionSet& set : assigned) normalize(set);
  return assigned;
}

}  // namespace barnabas::group
