#include "controller/brokers/clock_majority.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/checked_clock.h"

namespace barnabas::controller {
namespace {

constexpr size_t kBrokerVotes = 2;
constexpr size_t kControllerVotes = 1;

}  // namespace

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
  std::vector<std::pair<Offset, size_t>> votes = {{controller_, kControllerVotes}};
  for (const auto& [id, clock] : clocks_) {
    if (clock.is_current && voters.contains(id)) votes.emplace_back(clock.offset, kBrokerVotes);
  }
  std::ranges::sort(votes);
  const size_t all = kControllerVotes + kBrokerVotes * voters.size();
  // Slides a window of clocks that all agree with each other.
  size_t inside = 0;
  for (size_t first = 0, end = 0; first < votes.size(); inside -= votes[first++].second) {
    while (end < votes.size() && clocks_agree(votes[first].first, votes[end].first)) {
      inside += votes[end++].second;
    }
    if (2 * inside > all && end - first >= 2) return votes[(first + end) / 2].first;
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
