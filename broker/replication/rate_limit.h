// Paces the throttled replication traffic of one broker in one direction.
//
// Each partition has a rate, and all share one clock: a transfer of N bytes occupies it for N /
// rate seconds, and the follower pauses until it is free. Partitions with equal rates therefore
// share that rate. Thread-safe.

#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>

#include "common/clock.h"
#include "common/mutex.h"
#include "metadata/image.h"

namespace barnabas::replication {

// Identifies the fetches that a leader throttles.
inline constexpr char kThrottledClientId[] = "barnabas-throttled-replica";

class RateLimit {
 public:
  // A follower asks again after this time at the latest, so that it notices a raised rate.
  static constexpr Duration kLongestPause = std::chrono::seconds(1);

  // Bytes per second; 0: no limit.
  void set_rate(const metadata::TopicPartition& id, int64_t rate);
  // The size of a response that does not cause a noticeable burst; SIZE_MAX without a limit.
  size_t response_bytes(const metadata::TopicPartition& id) const;

  void charge(const metadata::TopicPartition& id, size_t bytes, Instant now);
  Duration pause(Instant now) const;
  // The debt exceeds the longest pause, so nothing may be transferred.
  bool is_exhausted(Instant now) const;

 private:
  Duration debt(Instant now) const REQUIRES(mutex_);

  mutable Mutex mutex_;
  absl::flat_hash_map<metadata::TopicPartition, int64_t> rates_ GUARDED_BY(mutex_);
  Instant charged_at_ GUARDED_BY(mutex_);
  Duration owed_ GUARDED_BY(mutex_){};           // the debt at charged_at_
  int64_t charged_rate_ GUARDED_BY(mutex_) = 0;  // of the last charge
};

}  // namespace barnabas::replication
