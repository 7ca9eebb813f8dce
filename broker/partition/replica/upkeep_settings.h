// The settings of a broker's replicas that can change while it runs. Thread-safe.

#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "common/clock.h"

namespace barnabas::partition {

struct UpkeepSettings {
  std::atomic<Duration> producer_expiry{std::chrono::hours(24)};     // producer.id.expiration.ms
  std::atomic<Duration> compaction_pause{std::chrono::seconds(15)};  // log.cleaner.backoff.ms
  // Each log directory's share of log.cleaner.io.max.bytes.per.second and of
  // log.cleaner.dedupe.buffer.size.
  std::atomic<uint64_t> compaction_bytes_per_second{INT64_MAX};
  std::atomic<size_t> compaction_keys_bytes{size_t{128} << 20};
};

}  // namespace barnabas::partition
