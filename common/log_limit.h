// Rate-limits a log line that clients or peers can trigger, for example with malformed requests. It
// admits one line per interval, and counts the suppressed ones.
//
//   static LogLimit limit(std::chrono::seconds(1));
//   if (auto held_back = limit.admit(clock.now())) LOG(WARNING) << ... << *held_back;

#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

#include "common/clock.h"

namespace barnabas {

class LogLimit {
 public:
  explicit LogLimit(Duration interval) : interval_(interval) {}

  // The number of lines suppressed since the last admitted one, or nullopt if this one is
  // suppressed too. Thread-safe.
  std::optional<uint64_t> admit(Instant now) {
    int64_t next = next_.load(std::memory_order_relaxed);
    const int64_t at = now.time_since_epoch().count();
    if (at < next ||
        !next_.compare_exchange_strong(next, at + interval_.count(), std::memory_order_relaxed)) {
      held_back_.fetch_add(1, std::memory_order_relaxed);
      return std::nullopt;
    }
    return held_back_.exchange(0, std::memory_order_relaxed);
  }

 private:
  const Duration interval_;
  std::atomic<int64_t> next_{INT64_MIN};
  std::atomic<uint64_t> held_back_{0};
};

}  // namespace barnabas
