// Decides the cluster's time from its clocks (S64, S92). Pure. The first rule that applies decides:
//
//   1. More than half of the registered brokers agree, and at least two.
//   2. The active controller agrees with every voter that is not known to be wrong.
//   3. A voter still has the time that was last decided.
//
// The controller breaks no tie, because it often shares a machine, and so a clock, with a broker.
// For example, broker 3 is down, and the machine of broker 1 and the controller jumps a year ahead.
// Broker 2 wins by rule 3, and broker 1 is marked as wrong. The next controller, which has no
// earlier time, agrees with broker 2 by rule 2.
//
// All times are offsets from the controller's monotonic clock (common/checked_clock.h).

#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <set>

#include "common/ids.h"

namespace barnabas::controller {

class ClockMajority {
 public:
  using Offset = std::chrono::milliseconds;

  struct Brokers {
    size_t registered = 0;
    std::set<BrokerId> voters;  // may include brokers that have not reported
    std::set<BrokerId> wrong;   // marked in the metadata
  };

  // If a clock has stepped, all earlier reports are dropped. When a laptop wakes up, the first
  // broker to report would otherwise be outvoted by the times from before the sleep.
  void report(BrokerId broker, Offset offset, Offset controller);

  std::optional<Offset> decide(const Brokers& brokers);
  // The distance between the earliest and the latest clock.
  Offset spread(const std::set<BrokerId>& voters) const;

 private:
  struct Report {
    Offset offset{0};
    bool is_current = false;   // no clock has stepped since
    bool is_repeated = false;  // nor since the report before it
  };

  const Report* current_report(BrokerId broker) const;
  std::optional<Offset> time_of_most(const Brokers& brokers) const;
  std::optional<Offset> unanimous_time(const Brokers& brokers) const;
  std::optional<Offset> unchanged_time(const Brokers& brokers) const;

  std::map<BrokerId, Report> clocks_;
  Offset controller_{0};
  std::optional<Offset> decided_;
};

}  // namespace barnabas::controller
