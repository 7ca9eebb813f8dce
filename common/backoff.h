// An exponential backoff. It has no jitter: a caller that needs some adds it to the delay.

#pragma once

#include <algorithm>
#include <utility>

#include "common/clock.h"

namespace barnabas {

class Backoff {
 public:
  // Each delay is `growth_percent` of the previous one, up to `max`.
  constexpr Backoff(Duration first, Duration max, int growth_percent = 200)
      : first_(first), max_(max), growth_percent_(growth_percent), delay_(first) {}

  // Returns the delay before the next attempt, and grows the one after it.
  constexpr Duration next() {
    return std::exchange(delay_, std::min(delay_ * growth_percent_ / 100, max_));
  }
  // The delay that next() will return.
  constexpr Duration peek() const { return delay_; }
  constexpr Duration max() const { return max_; }
  constexpr bool at_max() const { return delay_ >= max_; }

  // After a success.
  constexpr void reset() { delay_ = first_; }

 private:
  Duration first_;
  Duration max_;
  int growth_percent_;
  Duration delay_;
};

}  // namespace barnabas
