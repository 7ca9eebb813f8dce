// Consumes records as fast as they arrive, and counts them.

#pragma once

#include <cstdint>
#include <optional>

#include "cli/commands/bench/meter.h"
#include "cli/commands/bench/record_source.h"

namespace barnabas::cli::bench {

// A run ends at the first of these limits, or at an interrupt.
struct ConsumerLimits {
  int64_t records = INT64_MAX;
  std::optional<Duration> duration;
  std::optional<Duration> idle;  // without a record
  bool end_of_partitions = false;
};

struct ConsumerOutcome {
  Measurement measurement;
  Duration idle{};  // the part of the measurement after the last record
  bool timed_out = false;
  Result<void> result;

  // The measurement without the time of rebalances and the time after the last record.
  Measurement fetching() const;
};

// `source` must be open.
ConsumerOutcome run_consumer(RecordSource& source, const ConsumerLimits& limits,
                             const Reporting& reporting);

}  // namespace barnabas::cli::bench
