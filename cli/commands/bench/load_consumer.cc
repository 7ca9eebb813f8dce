#include "cli/commands/bench/load_consumer.h"

#include <algorithm>

#include "cli/framework/interrupts.h"

namespace barnabas::cli::bench {

Measurement ConsumerOutcome::fetching() const {
  Measurement fetched = measurement;
  fetched.elapsed = std::max(fetched.elapsed - idle - fetched.rebalancing, Duration::zero());
  return fetched;
}

ConsumerOutcome run_consumer(RecordSource& source, const ConsumerLimits& limits,
                             const Reporting& reporting) {
  const Clock& clock = system_clock();
  const Instant start = clock.now();
  Meter meter(start, reporting);
  Instant now = start;
  Instant last_record = start;
  bool timed_out = false;
  while (meter.records() < limits.records && !timed_out && !interrupted()) {
    const RecordSource::Record record = source.next();
    now = clock.now();
    meter.add_rebalance(source.take_rebalance_time());
    if (record != nullptr) {
      meter.add(record->len + record->key_len);
      last_record = now;
    }
    meter.tick(now);
    if (!source.result().has_value() || (limits.end_of_partitions && source.reached_end())) break;
    if (limits.duration.has_value() && now - start >= *limits.duration) break;
    timed_out = limits.idle.has_value() && now - last_record > *limits.idle;
  }
  return {meter.totals(now).all, now - last_record, timed_out, source.result()};
}

}  // namespace barnabas::cli::bench
