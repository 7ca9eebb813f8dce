// Measures the time from a producer's send to a consumer's receipt. Both run in this process, so
// they share a clock.

#pragma once

#include <cstdint>

#include "cli/commands/bench/load_producer.h"

namespace barnabas::cli::bench {

// Each value starts with the id of its run and its stamp.
inline constexpr int32_t kMinEndToEndBytes = 16;

struct EndToEndOutcome {
  ProducerOutcome produced;  // its problem is that of the whole run
  Totals received;
};

// The consumer ignores records of other producers. `reporting` covers received records, and is
// called on another thread.
Result<EndToEndOutcome> run_end_to_end(const ProducerLoad& load, size_t record_bytes,
                                       const Reporting& reporting);

}  // namespace barnabas::cli::bench
