#include "controller/brokers/clock_majority.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/checked_clock.h"

namespace barnabas::controller {

void ClockMajority::report(BrokerId broker, Offset offset, Offset controller) {
  const auto before = clocks_.find(broker);
  if (!clocks_agree(std::exchange(controller_, controller), controller) ||
      (before != clocks_.end() && !clocks_agree(before->second.offset, offset))) {
    for (auto& [id, clock] : clocks_) clock.is_current = false;
  }
  clocks_[broker] = {offset, true};
}

std::optional<ClockMajority::Offset> ClockMajority::majority(
    const std::set<BrokerId>& voters) const {
  std::vector<Offset> votes;
  for (const auto& [id, clock] : clocks_) {
    if (clock.is_current && voters.contains(id)) votes.push_back(clock.offset);
  }
  if (voters.size() == 1) votes.push_back(controller_);
  std::ranges::sort(votes);
  const size_t needed = std::max<size_t>(voters.size() / 2 + 1, 2);
  for (size_t first = 0; first + needed <= votes.size(); ++first) {
    if (clocks_agree(votes[first], votes[first + needed - 1])) return votes[first + needed / 2];
  }
  return std::nullopt;
}

ClockMajority::Offset ClockMajority::spread(const std::set<BrokerId>& voters) const {
  Offset earliest = controller_, latest = controller_;
  for (const auto& [id, clock] : clocks_) {
    if (!voters.contains(id)) continue;
    earliest = std::min(earliest, clock.offset);
    latest = std::max(latest, clock.offset);
  }
  return latest - earliest;
}

}  // namespace barnabas::controller
