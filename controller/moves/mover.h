// Drives moves on the active controller: starts queued ones, grows the internal topics, empties and
// removes decommissioning brokers, and balances continuously if that is enabled. All pending work
// is in the metadata, so the next active controller continues where this one stops. Without such
// work it sets no timer.

#pragma once

#include <absl/container/btree_set.h>

#include "common/executor.h"
#include "common/invariant.h"
#include "common/timer.h"
#include "controller/brokers/storage_usage.h"
#include "controller/decide/rules/decided.h"
#include "controller/state/ledger.h"
#include "metadata/settings/move_settings.h"

namespace barnabas::controller {

class Mover {
 public:
  Mover(Ledger& ledger, StorageUsage& usage, Executor& loop, const Limits& limits)
      : ledger_(ledger), usage_(usage), loop_(loop), limits_(limits) {}

  void active();
  void passive();
  void committed(const metadata::Delta& delta);  // while active

  // Totals only. Empty on a controller that is not active.
  proto::ListReassignmentsAnswer totals() const;

 private:
  void read_settings();
  bool has_work() const;
  void step_at(Instant when);
  void step();
  bool tracks_only_moves() const;
  void grow();
  void decommission();
  void balance();
  // Refuses a decision that breaks an invariant. False if this controller is no longer active.
  bool commit(const proto::Decision& decision);

  Ledger& ledger_;
  StorageUsage& usage_;
  Executor& loop_;
  const Limits& limits_;
  metadata::BalanceSettings settings_;
  absl::btree_set<metadata::TopicPartition> moves_;  // queued or running, as committed
  bool growth_due_ = false;
  Instant evacuate_at_;
  Instant balanced_at_;
  Timer timer_{loop_};
  Instant timer_when_;
  Invariants invariants_;
};

}  // namespace barnabas::controller
