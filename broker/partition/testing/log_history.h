// A LogHistory for table tests.

#pragma once

#include <string_view>

#include "broker/partition/core/leader_plan.h"

namespace barnabas::partition {

// `epochs` has one character for each offset from 0: its epoch's digit, or '.' if it was deleted.
template <class Plan>
LeaderPlan plan_for_epochs(std::string_view epochs, Plan plan) {
  const Offset end{std::ssize(epochs)};
  const size_t first = epochs.find_first_not_of('.');
  const Offset start = first == std::string_view::npos ? end : Offset{static_cast<int64_t>(first)};
  const auto epoch_before = [&](Offset offset) {
    if (offset <= start || offset > end) return kNoLeaderEpoch;
    return LeaderEpoch{epochs[static_cast<size_t>(offset.value() - 1)] - '0'};
  };
  const auto has_epoch = [&](LeaderEpoch epoch) {
    return epochs.find(static_cast<char>('0' + epoch.value())) != std::string_view::npos;
  };
  return plan(LogHistory{start, end, epoch_before, has_epoch});
}

}  // namespace barnabas::partition
