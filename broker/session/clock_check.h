// The broker's side of the comparison of clocks (S64): reports its clock in each heartbeat, takes
// the majority's time from the response, and raises the conditions. On the session's loop.

#pragma once

#include <memory>
#include <optional>

#include "common/checked_clock.h"
#include "common/metrics/conditions.h"
#include "proto/session.pb.h"

namespace barnabas::broker {

class ClockCheck {
 public:
  // Every start and every step of the clock is unconfirmed for a moment. That raises no condition.
  static constexpr Duration kPatience = std::chrono::seconds(10);

  // `conditions` may be null.
  ClockCheck(const Clock& own, std::shared_ptr<Conditions> conditions)
      : own_(own), clock_(own), conditions_(std::move(conditions)) {}

  const Clock& clock() const { return clock_; }  // for any thread

  void add_to(proto::Heartbeat& heartbeat) const;
  // For the prompt response to the newest heartbeat.
  void answered(const proto::HeartbeatAnswer& response);
  // Call it about once a second, with or without a controller.
  void update_conditions();

 private:
  const Clock& own_;
  CheckedClock clock_;
  const std::shared_ptr<Conditions> conditions_;
  std::optional<Instant> unconfirmed_since_;
  bool was_wrong_ = false;
};

}  // namespace barnabas::broker
