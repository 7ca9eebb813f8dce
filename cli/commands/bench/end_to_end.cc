#include "cli/commands/bench/end_to_end.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <atomic>
#include <cstring>
#include <thread>

#include "cli/commands/bench/record_source.h"
#include "cli/framework/interrupts.h"
#include "common/random.h"

namespace barnabas::cli::bench {
namespace {

struct ValuePrefix {
  uint64_t run = 0;
  uint64_t stamp = 0;
};
static_assert(sizeof(ValuePrefix) == kMinEndToEndBytes);

Payloads stamped_payloads(uint64_t run, size_t size) {
  return [run, letters = random_payloads(size), value = std::string()](Stamp stamp) mutable {
    value = letters(stamp);
    const ValuePrefix prefix{run, stamp.pack()};
    std::memcpy(value.data(), &prefix, sizeof prefix);
    return std::string_view(value);
  };
}

// A record that is sent before the consumer has its positions would be skipped.
Result<void> wait_for_positions(RecordSource& source, Duration timeout) {
  const Instant deadline = system_clock().now() + timeout;
  while (!source.reached_end() && source.result().has_value() && !interrupted()) {
    if (system_clock().now() >= deadline) return source.timed_out();
    source.next();
  }
  return source.result();
}

// Ends after `expected` records, which is INT64_MAX until the producer has finished, or when none
// has come for `timeout` after that.
Totals receive_records(RecordSource& source, uint64_t run, const std::atomic<int64_t>& expected,
                       Duration timeout, const Reporting& reporting) {
  Instant last_record = system_clock().now();
  Instant last_activity = last_record;
  Meter meter(last_record, reporting);
  while (meter.records() < expected && source.result().has_value() && !interrupted()) {
    const RecordSource::Record record = source.next();
    const Instant now = system_clock().now();
    ValuePrefix prefix;
    if (record != nullptr && record->len >= sizeof prefix) {
      std::memcpy(static_cast<void*>(&prefix), record->payload, sizeof prefix);
    }
    if (prefix.run == run) {
      meter.add(record->len, Stamp::unpack(prefix.stamp), now);
      last_record = now;
    }
    meter.tick(now);
    if (prefix.run == run || expected == INT64_MAX) last_activity = now;
    if (now - last_activity > timeout) break;
  }
  return meter.totals(last_record);
}

}  // namespace

Result<EndToEndOutcome> run_end_to_end(const ProducerLoad& load, size_t record_bytes,
                                       const Reporting& reporting) {
  CHECK_GE(record_bytes, sizeof(ValuePrefix));
  LoadProducer producer(load);
  TRY(producer.open());
  SourceOptions options;
  options.stream = load.stream;
  options.from_end = true;
  options.timeout = load.timeout;
  RecordSource source(options);
  TRY(source.open());
  TRY(wait_for_positions(source, load.timeout));

  const uint64_t run = system_random()->next() | 1;  // 0 stands for a record without a prefix
  const Payloads payloads = stamped_payloads(run, record_bytes);
  EndToEndOutcome outcome;
  std::atomic<int64_t> expected{INT64_MAX};
  std::atomic<bool> consumer_ended{false};
  std::thread consumer([&] {
    outcome.received = receive_records(source, run, expected, load.timeout, reporting);
    consumer_ended = true;
  });
  outcome.produced = producer.run(payloads, {}, [&] { return consumer_ended || interrupted(); });
  expected = outcome.produced.totals.all.records;
  consumer.join();

  Result<void>& result = outcome.produced.result;
  if (result) result = source.result();
  const int64_t missing = expected - outcome.received.all.records;
  if (result && missing > 0 && !interrupted()) {
    result = source.timed_out();
    result.error().came_back =
        absl::StrCat(missing, " of the records did not arrive within --timeout");
    result.error().cause = "a partition has no leader, or records were lost with --acks 0 or 1";
  }
  return outcome;
}

}  // namespace barnabas::cli::bench
