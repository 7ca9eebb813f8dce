// Percentiles of any number of latencies in a few kilobytes.

#pragma once

#include <cstdint>
#include <vector>

#include "common/clock.h"

namespace barnabas::cli::bench {

class LatencyHistogram {
 public:
  // Each power of two has this many buckets, so a percentile is at most 1/256 too high.
  static constexpr int kBucketsPerOctave = 256;

  // A negative latency counts as zero.
  void add(Duration latency);

  int64_t count() const { return count_; }
  // These return milliseconds, and 0 for an empty histogram. The mean and the maximum are exact.
  double mean_ms() const;
  double max_ms() const;
  // The smallest latency that at least `per_mille` thousandths of all do not exceed.
  double percentile_ms(int per_mille) const;

 private:
  std::vector<int64_t> buckets_;
  int64_t count_ = 0;
  double sum_us_ = 0;
  uint64_t max_us_ = 0;
};

}  // namespace barnabas::cli::bench
