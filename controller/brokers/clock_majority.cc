#include "controller/brokers/clock_majority.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/checked_clock.h"
#include "common/probe.h"

namespace barnabas::controller {
namespace {

// The median of `needed` votes that agree with each other. A single clock confirms nothing.
std::optional<ClockMajority::Offset> agreed_offset(std::vector<ClockMajority::Offset> votes,
                                                   size_t needed) {
  needed = std::max<size_t>(needed, 2);
  std::ranges::sort(votes);
  for (size_t first = 0; first + needed <= votes.size(); ++first) {
    if (clocks_agree(votes[first], votes[first + needed - 1])) return votes[first + needed / 2];
  }
  return std::nullopt;
}

size_t clock_votes_needed(const ClockMajority::Brokers& brokers) {
  INJECTED_BUG("controller: counts only the clocks of running brokers",
               return brokers.voters.size() / 2 + 1);
  return brokers.registered / 2 + 1;
}

}  // namespace

void ClockMajority::report(BrokerId broker, Offset offset, Offset controller) {
  const auto before = clocks_.find(broker);
  if (!clocks_agree(std::exchange(controller_, controller), controller) ||
      (before != clocks_.end() && !clocks_agree(before->second.offset, offset))) {
    for (auto& [id, clock] : clocks_) clock.is_current = false;
  }
  const bool is_repeated = current_report(broker) != nullptr;
  clocks_[broker] = {.offset = offset, .is_current = true, .is_repeated = is_repeated};
}

std::optional<ClockMajority::Offset> ClockMajority::decide(const Brokers& brokers) {
  std::optional<Offset> time = time_of_most(brokers);
  if (!time.has_value()) time = unanimous_time(brokers);
  if (!time.has_value()) return unchanged_time(brokers);
  decided_ = time;
  return time;
}

const ClockMajority::Report* ClockMajority::current_report(BrokerId broker) const {
  const auto found = clocks_.find(broker);
  return found != clocks_.end() && found->second.is_current ? &found->second : nullptr;
}

std::optional<ClockMajority::Offset> ClockMajority::time_of_most(const Brokers& brokers) const {
  std::vector<Offset> votes;
  for (const BrokerId id : brokers.voters) {
    if (const Report* clock = current_report(id)) votes.push_back(clock->offset);
  }
  return agreed_offset(std::move(votes), clock_votes_needed(brokers));
}

std::optional<ClockMajority::Offset> ClockMajority::unanimous_time(const Brokers& brokers) const {
  std::vector<Offset> votes = {controller_};
  for (const BrokerId id : brokers.voters) {
    // The only broker of a cluster has no other way to lose its mark.
    if (brokers.wrong.contains(id) && brokers.registered > 1) continue;
    const Report* clock = current_report(id);
    if (clock == nullptr) return std::nullopt;
    votes.push_back(clock->offset);
  }
  const size_t all = votes.size();
  return agreed_offset(std::move(votes), all);
}

std::optional<ClockMajority::Offset> ClockMajority::unchanged_time(const Brokers& brokers) const {
  if (!decided_.has_value()) return std::nullopt;
  for (const BrokerId id : brokers.voters) {
    // The first report after a step may have been sent before all clocks stepped.
    const Report* clock = current_report(id);
    if (clock != nullptr && clock->is_repeated && clocks_agree(clock->offset, *decided_)) {
      return decided_;
    }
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
