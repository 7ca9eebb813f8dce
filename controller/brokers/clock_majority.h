// Finds the time on which most of the cluster's clocks agree (S64). Pure.
//
// Only brokers vote. The active controller often shares a machine, and so a clock, with one of
// them, which must not win a tie by that. It counts only for a lone broker, which must agree with
// it.
//
// All times are offsets from the controller's monotonic clock (common/checked_clock.h).

#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>

#include "common/ids.h"

namespace barnabas::controller {

class ClockMajority {
 public:
  using Offset = std::chrono::milliseconds;

  // If a clock has stepped, all earlier reports are dropped. When a laptop wakes up, the first
  // broker to report would otherwise be outvoted by the times from before the sleep.
  void report(BrokerId broker, Offset offset, Offset controller);

  // `voters` may include brokers that have not reported.
  std::optional<Offset> majority(const std::set<BrokerId>& voters) const;
  // The distance between the earliest and the latest clock.
  Offset spread(const std::set<BrokerId>& voters) const;

 private:
  struct Report {
    Offset offset;
    bool is_current;
  };

  std::map<BrokerId, Report> clocks_;
  Offset controller_{0};
};

}  // namespace barnabas::controller
