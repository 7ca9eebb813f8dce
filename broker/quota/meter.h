// A token bucket that can go into debt. Thread-safe, without a lock.

#pragma once

#include <algorithm>
#include <atomic>

#include "common/clock.h"

namespace barnabas::quota {

// The longest that one client waits, however far it has exceeded its quota.
inline constexpr Duration kMaxThrottle = std::chrono::minutes(5);

class Meter {
 public:
  // Allows `rate` units a second, and saves up unused ones for `burst`.
  Meter(double rate, Duration burst) : rate_(rate), burst_(burst) {}

  double rate() const { return rate_; }
  double burst_units() const { return rate_ * std::chrono::duration<double>(burst_).count(); }

  // Returns how long the debt takes to pay off. A negative amount is a refund.
  Duration charge(double amount, Instant now) {
    const std::chrono::duration<double> most = kMaxThrottle + burst_;
    const auto cost = std::chrono::duration_cast<Duration>(
        std::clamp(std::chrono::duration<double>(amount / rate_), -most, most));
    Instant before = paid_at_.load(std::memory_order_relaxed);
    Instant after;
    do {
      after = std::min(std::max(before, now - burst_) + cost, now + kMaxThrottle);
    } while (!paid_at_.compare_exchange_weak(before, after, std::memory_order_relaxed));
    return std::max(after - now, Duration::zero());
  }

  // Whether the bucket has refilled completely, and so equals a new one.
  bool is_full(Instant now) const {
    return paid_at_.load(std::memory_order_relaxed) <= now - burst_;
  }

 private:
  const double rate_;
  const Duration burst_;
  std::atomic<Instant> paid_at_{Instant::min()};
};

}  // namespace barnabas::quota
