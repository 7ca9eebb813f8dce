// A node's clock, checked against the majority of the cluster's clocks (S64).
//
// The majority's time is kept as an offset from the monotonic clock. So a step of the wall clock
// stops expiry at once, before any other node has heard of it, and a clock that stays right needs
// no further confirmation while the quorum is down.
//
//   own clock, against the majority's      expiry_time()   wall()
//    no majority known yet                  none            own
//   near                                   own             own
//   far, and stepped since confirm()       none            own: all clocks may have stepped
//   far, as it was at confirm()            none            the majority's
//
// Thread-safe.

#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "common/clock.h"

namespace barnabas {

// Named limit: clocks that differ by more than this disagree.
inline constexpr std::chrono::milliseconds kMaxClockSkew = std::chrono::minutes(1);

inline bool clocks_agree(std::chrono::milliseconds a, std::chrono::milliseconds b) {
  return std::chrono::abs(a - b) <= kMaxClockSkew;
}

// The distance of `wall` from the monotonic clock. It changes only when a wall clock is set.
inline std::chrono::milliseconds clock_offset(WallTime wall, Instant now) {
  return wall.time_since_epoch() -
         std::chrono::floor<std::chrono::milliseconds>(now.time_since_epoch());
}

// "2h5m ahead of the majority"
std::string describe_skew(std::chrono::milliseconds skew);

class CheckedClock final : public Clock {
 public:
  explicit CheckedClock(const Clock& own) : own_(own) {}

  Instant now() const override { return own_.now(); }
  WallTime wall() const override;
  std::optional<WallTime> expiry_time() const override;

  // `majority` is the time now, by a majority of the clocks.
  void confirm(WallTime majority);
  // Returns to the state before the first confirm().
  void forget() { is_confirmed_ = false; }
  // The time now by the last confirm(), unless the own clock was set since.
  std::optional<WallTime> majority_time() const;
  // How far the own clock is ahead, if the last confirm() found it wrong and it was not set since.
  std::optional<std::chrono::milliseconds> skew() const;

 private:
  const Clock& own_;
  std::atomic<bool> is_confirmed_{false};
  std::atomic<bool> was_far_{false};
  std::atomic<std::chrono::milliseconds> majority_offset_{};
  std::atomic<std::chrono::milliseconds> own_offset_{};  // at the last confirm()
};

}  // namespace barnabas
