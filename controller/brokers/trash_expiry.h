// Purges the deleted topics whose grace period is over, on the active controller. A period ends by
// the wall clock if a majority has confirmed it both at the deletion and now (S64). Otherwise it
// ends once this controller has watched all of it on its monotonic clock.
//
// Single-threaded, on the controller's loop.

#pragma once

#include <map>

#include "common/executor.h"
#include "common/timer.h"
#include "controller/state/ledger.h"

namespace barnabas::controller {

class TrashExpiry {
 public:
  static constexpr Duration kCheckEvery = std::chrono::milliseconds(500);

  TrashExpiry(Ledger& ledger, Executor& loop, const Clock& checked)
      : ledger_(ledger), checked_(checked), timer_(loop) {}

  // Call when this controller becomes active, and after its commits. Idle while the trash is empty.
  void watch();
  void passive();

 private:
  void check();

  Ledger& ledger_;
  const Clock& checked_;
  std::map<std::pair<Uuid, LogIndex>, Instant> watched_since_;  // by topic and deletion
  Timer timer_;
};

}  // namespace barnabas::controller
