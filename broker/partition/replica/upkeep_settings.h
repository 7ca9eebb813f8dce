// The settings of a broker's replicas that can change while it runs. Thread-safe.

#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "common/clock.h"
#include "metadata/settings/broker_settings.h"

namespace barnabas::partition {

struct UpkeepSettings {
  std::atomic<Duration> producer_expiry = metadata::BrokerSettings().producer_expiry;
  std::atomic<Duration> compaction_pause = metadata::BrokerSettings().compaction_pause;
  // Each log directory's share of log.cleaner.io.max.bytes.per.second and of
  // log.cleaner.dedupe.buffer.size.
  std::atomic<uint64_t> compaction_bytes_per_second =
      default_of<int64_t, metadata::BrokerSettings::compaction_bytes_per_second_row>();
  std::atomic<size_t> compaction_keys_bytes = metadata::BrokerSettings().compaction_keys_bytes;
  // And of log.cleaner.threads. The cleaners of a directory divide its other two shares.
  std::atomic<size_t> cleaners = 1;
};

}  // namespace barnabas::partition
