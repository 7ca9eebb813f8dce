// Counters and histograms for hot paths. They use only relaxed atomics, so an update takes a few
// nanoseconds and no lock. Readers take a snapshot(), which may miss concurrent updates but never
// overcounts.

#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "common/clock.h"

namespace barnabas {

class Count {
 public:
  void add(int64_t by) { value_.fetch_add(by, std::memory_order_relaxed); }
  int64_t value() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<int64_t> value_{0};
};

// Upper ends of buckets, inclusive, rising; beyond the last there is one more.
inline constexpr std::array<int64_t, 19> kLatencyBounds = {
    10,     20,     50,      100,     200,     500,       1'000,     2'000,     5'000,     10'000,
    20'000, 50'000, 100'000, 200'000, 500'000, 1'000'000, 2'000'000, 5'000'000, 10'000'000};  // us
inline constexpr std::array<int64_t, 10> kSizeBounds = {
    1 << 10, 1 << 12, 1 << 14, 1 << 16, 1 << 18, 1 << 20, 1 << 22, 1 << 24, 1 << 26, 1 << 28};
inline constexpr std::array<int64_t, 10> kAmountBounds = {1,  2,   5,   10,  20,
                                                          50, 100, 200, 500, 1'000};

class Histogram {
 public:
  static constexpr size_t kMaxBounds = 19;

  struct Snapshot {
    std::span<const int64_t> bounds;
    std::vector<int64_t> counts;  // one more than bounds
    int64_t sum = 0;
    int64_t count = 0;

    // The quantile `q`, estimated from the buckets; 0 if the histogram is empty.
    double quantile(double q) const;
    // The samples added since an earlier snapshot of the same histogram.
    Snapshot since(const Snapshot& earlier) const;
  };

  // `bounds` must outlive it.
  explicit Histogram(std::span<const int64_t> bounds = kLatencyBounds) : bounds_(bounds) {}

  void add(int64_t value) {
    const auto bucket = std::lower_bound(bounds_.begin(), bounds_.end(), value) - bounds_.begin();
    counts_[static_cast<size_t>(bucket)].add(1);
    sum_.add(value);
  }
  Snapshot snapshot() const;

 private:
  const std::span<const int64_t> bounds_;
  std::array<Count, kMaxBounds + 1> counts_;
  Count sum_;
};

// A histogram's recent samples, for metrics that show quantiles. They cover one to two windows: the
// samples since the newest snapshot that is at least one window old.
class RecentHistogram {
 public:
  explicit RecentHistogram(Duration window = std::chrono::minutes(1)) : window_(window) {}

  // `all`: as it is now; `now` rises from call to call.
  Histogram::Snapshot recent(const Histogram::Snapshot& all, Instant now);

 private:
  const Duration window_;
  Histogram::Snapshot older_;  // at first nothing: the start of the process
  Histogram::Snapshot newer_;
  std::optional<Instant> newer_at_;
};

}  // namespace barnabas
