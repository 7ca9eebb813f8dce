#include "cli/commands/bench/latency_histogram.h"

#include <glog/logging.h>

#include <algorithm>
#include <bit>

namespace barnabas::cli::bench {
namespace {

constexpr uint64_t kOctave = LatencyHistogram::kBucketsPerOctave;

// Values below 2 * kOctave have a bucket each. Larger ones drop their low bits.
size_t bucket_of(uint64_t us) {
  const uint64_t dropped = std::bit_width(us / (2 * kOctave));
  return dropped * kOctave + (us >> dropped);
}

uint64_t largest_in(size_t bucket) {
  const uint64_t dropped = std::max<uint64_t>(bucket / kOctave, 1) - 1;
  return ((bucket - dropped * kOctave + 1) << dropped) - 1;
}

}  // namespace

void LatencyHistogram::add(Duration latency) {
  const auto us = static_cast<uint64_t>(std::max<int64_t>(latency.count(), 0));
  const size_t bucket = bucket_of(us);
  if (bucket >= buckets_.size()) buckets_.resize(bucket + 1);
  ++buckets_[bucket];
  ++count_;
  sum_us_ += static_cast<double>(us);
  max_us_ = std::max(max_us_, us);
}

double LatencyHistogram::mean_ms() const {
  return count_ == 0 ? 0 : sum_us_ / static_cast<double>(count_) / 1000;
}

double LatencyHistogram::max_ms() const { return static_cast<double>(max_us_) / 1000; }

double LatencyHistogram::percentile_ms(int per_mille) const {
  CHECK(per_mille > 0 && per_mille <= 1000) << per_mille;
  int64_t left = (count_ * per_mille + 999) / 1000;
  for (size_t bucket = 0; bucket < buckets_.size(); ++bucket) {
    left -= buckets_[bucket];
    if (left <= 0) return static_cast<double>(std::min(largest_in(bucket), max_us_)) / 1000;
  }
  return 0;
}

}  // namespace barnabas::cli::bench
