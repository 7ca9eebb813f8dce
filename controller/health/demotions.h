// The shell around HealthPolicy on the active controller: it steps the policy after heartbeats, and
// commits its changes.
//
// Single-threaded, on the controller's loop.

#pragma once

#include "common/executor.h"
#include "common/timer.h"
#include "controller/decide/rules/decided.h"
#include "controller/decide/rules/incarnation.h"
#include "controller/health/health_policy.h"
#include "controller/state/ledger.h"

namespace barnabas::controller {

class Demotions {
 public:
  // The heartbeats within this time share one step.
  static constexpr Duration kStepAfter = std::chrono::milliseconds(100);

  Demotions(Ledger& ledger, Executor& loop, const Limits& limits, HealthOptions options)
      : ledger_(ledger), loop_(loop), limits_(limits), policy_(options) {}

  // Call before the heartbeat can unfence its sender.
  void heartbeat(Incarnation who, const proto::Heartbeat& heartbeat);
  // Call before the fence.
  void session_expired(Incarnation who);
  void passive();

 private:
  void step();

  Ledger& ledger_;
  Executor& loop_;
  const Limits& limits_;
  HealthPolicy policy_;
  bool enabled_ = true;
  LogIndex enabled_at_{0};  // the index of the image from which `enabled_` was read
  Timer timer_{loop_};
};

}  // namespace barnabas::controller
