// Compares the clocks in the brokers' heartbeats, on the active controller (S64). It tells each
// broker the majority's time, and moves leadership away from a node whose clock is far from it.
//
// Single-threaded, on the controller's loop.

#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>

#include "common/checked_clock.h"
#include "common/executor.h"
#include "common/metrics/conditions.h"
#include "controller/brokers/clock_majority.h"
#include "controller/decide/rules/decided.h"
#include "controller/state/ledger.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

class Clocks {
 public:
  // Heartbeats that waited out a pause of this process look like stepped clocks. So this controller
  // acts on a disagreement only once it has lasted this long.
  static constexpr Duration kPatience = std::chrono::seconds(3);
  // Named limit: how long stopped brokers keep their votes if at most half of the brokers run.
  static constexpr Duration kWaitForMost = std::chrono::minutes(10);
  // Named limit: the other controllers' clocks may be wrong too.
  static constexpr Duration kHandOverEvery = std::chrono::minutes(10);

  // `hand_over` asks another controller to become the active one.
  Clocks(Ledger& ledger, Executor& loop, const Limits& limits, Conditions& conditions,
         std::function<void()> hand_over);

  void heartbeat(BrokerId broker, const proto::Heartbeat& heartbeat,
                 proto::HeartbeatAnswer& response);
  // This controller's clock, as the majority has checked it in this tenure.
  const CheckedClock& checked() const { return *own_; }
  void passive();

 private:
  ClockMajority::Brokers voting_brokers(BrokerId reporting);
  void check_own_clock(std::optional<WallTime> majority, const std::set<BrokerId>& voters);

  Ledger& ledger_;
  Executor& loop_;
  const Limits& limits_;
  Conditions& conditions_;
  const std::function<void()> hand_over_;
  const std::shared_ptr<CheckedClock> own_;  // shared with `conditions_`, which outlives this
  ClockMajority majority_;
  std::optional<Instant> disagrees_since_;
  std::optional<Instant> few_since_;
  std::optional<Instant> handed_over_at_;
};

}  // namespace barnabas::controller
