// kafka-consumer-perf-test.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include <algorithm>

#include "cli/commands/bench/load_consumer.h"
#include "cli/commands/bench/report.h"
#include "cli/framework/interrupts.h"
#include "cli/kafka_tools/console/consumer_config.h"
#include "cli/kafka_tools/consumer/consumer.h"
#include "cli/kafka_tools/perf/date_format.h"
#include "cli/kafka_tools/perf/perf_options.h"
#include "cli/kafka_tools/perf/perf_tools.h"
#include "common/random.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr char kDefaultDateFormat[] = "yyyy-MM-dd HH:mm:ss:SSS";
constexpr int64_t kDefaultIdleMs = 10'000;
constexpr int64_t kDefaultFetchBytes = 1 << 20;

std::vector<Flag> consumer_perf_flags() {
  return with_perf_flags({
      {"topic", Takes::kValue, "Topic to consume"},
      {"include", Takes::kValue, "Regular expression of the topics to consume"},
      {"num-records", Takes::kValue, "Number of records to consume (required)"},
      {"group", Takes::kValue, "Consumer group (default: a new one)"},
      {"from-latest", Takes::kNothing, "Start at the end if the group has no offset"},
      {"fetch-size", Takes::kValue, "Bytes per partition and fetch (default: 1048576)"},
      {"socket-buffer-size", Takes::kValue, "Ignored: the kernel sizes the TCP receive buffer"},
      {"timeout", Takes::kMaybe,
       "Stop after this many milliseconds without a record (default: 10000)"},
      {"show-detailed-stats", Takes::kNothing,
       "Print a line per reporting interval, not a summary"},
      {"date-format", Takes::kValue, "SimpleDateFormat pattern (default: yyyy-MM-dd HH:mm:ss:SSS)"},
      {"hide-header", Takes::kNothing, "Omit the header line"},
      {"command-property", Takes::kValues, "Client property as key=value; repeatable"},
      {"messages", Takes::kValue, "Deprecated name of --num-records"},
      {"consumer.config", Takes::kValue, "Deprecated name of --command-config"},
  });
}

Result<ConsumerOptions> consumer_perf_source(const Arguments& arguments, std::ostream& err) {
  TRY_ASSIGN(const std::string file,
             current_or_deprecated(arguments, "command-config", "consumer.config"));
  TRY_ASSIGN(JavaProperties properties, client_properties(arguments, "command-property", file));
  TRY_ASSIGN(const int64_t fetch_bytes,
             bounded_number(arguments, "fetch-size", kDefaultFetchBytes, 0, INT32_MAX));
  // As in Kafka, the flags and their defaults override the properties.
  properties["group.id"] =
      arguments.value_or("group", absl::StrCat("perf-consumer-", system_random()->below(100'000)));
  properties["auto.offset.reset"] = arguments.has("from-latest") ? "latest" : "earliest";
  properties["max.partition.fetch.bytes"] = absl::StrCat(fetch_bytes);
  properties["check.crcs"] = "false";
  apply_flags(arguments, {{"socket-buffer-size", "receive.buffer.bytes"}}, properties);
  properties.emplace("client.id", "perf-consumer-client");
  TRY_ASSIGN(ConsumerOptions options, consumer_options(arguments, properties, err));
  if (options.group.empty()) return input_error("--group should not be empty.");
  return options;
}

// Fills `outcome` also after a failure.
Result<void> measure_consumer(ConsumerOptions options, int64_t count, Consumer::Time idle,
                              const bench::Reporting& reporting, bench::ConsumerOutcome& outcome) {
  const Clock& clock = system_clock();
  Instant last_record = clock.now();
  Instant unassigned_since = last_record;
  size_t assigned = 0;
  bench::Meter meter(last_record, reporting);
  options.on_revoked = [&](const PartitionSet& partitions) {
    assigned -= partitions.size();
    unassigned_since = clock.now();
  };
  options.on_assigned = [&](const PartitionSet& partitions) {
    if (assigned == 0 && !partitions.empty()) meter.add_rebalance(clock.now() - unassigned_since);
    assigned += partitions.size();
  };
  Consumer consumer(std::move(options));
  Result<void> ended;
  while (meter.records() < count && !interrupted()) {
    const auto records = consumer.poll(count - meter.records(), idle);
    ended = without_value(records);
    if (!ended) break;
    for (const ConsumerRecord& one : *records)
      meter.add(one.key.value_or("").size() + one.value.value_or("").size());
    last_record = clock.now();
    meter.tick(last_record);
  }
  const Instant end = clock.now();
  outcome = {meter.totals(end).all, end - last_record, has_wait_ended(ended) && !interrupted(), {}};
  return has_wait_ended(ended) ? Result<void>() : ended;
}

int64_t whole_milliseconds(Duration time) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
}

// The columns after the first two. The amounts are those of `all`, the rates those of `period`.
std::string consumer_perf_columns(const bench::Measurement& all, const bench::Measurement& period) {
  const Duration fetching = std::max(period.elapsed - period.rebalancing, Duration::zero());
  return absl::StrFormat("%.4f, %.4f, %d, %.4f, %d, %d, %.4f, %.4f\n", all.mebibytes(),
                         period.mebibytes_per_second(), all.records, period.records_per_second(),
                         whole_milliseconds(period.rebalancing), whole_milliseconds(fetching),
                         bench::per_second(period.mebibytes(), fetching),
                         bench::per_second(static_cast<double>(period.records), fetching));
}

void print_consumer_metrics(std::ostream& out, const ConsumerOptions& options,
                            const bench::Measurement& all) {
  const std::string fetch = "consumer-fetch-manager-metrics:";
  const auto bytes = static_cast<double>(all.bytes);
  print_client_metrics(out, options.connection.client_id,
                       {{"consumer-coordinator-metrics:rebalance-latency-total",
                         static_cast<double>(whole_milliseconds(all.rebalancing))},
                        {fetch + "bytes-consumed-rate", bench::per_second(bytes, all.elapsed)},
                        {fetch + "bytes-consumed-total", bytes},
                        {fetch + "records-consumed-rate", all.records_per_second()},
                        {fetch + "records-consumed-total", static_cast<double>(all.records)}});
}

Result<void> run_consumer_perf(const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const bool json, wants_json(arguments));
  std::ostream& out = json ? streams.err : streams.out;
  TRY_ASSIGN(const std::string count, current_or_deprecated(arguments, "num-records", "messages"));
  TRY_ASSIGN(const int64_t records, bounded_number(arguments, count, 0, 0, INT64_MAX));
  TRY_ASSIGN(const int64_t idle_ms,
             bounded_number(arguments, "timeout", kDefaultIdleMs, 0, INT64_MAX));
  TRY_ASSIGN(const int64_t interval_ms,
             bounded_number(arguments, "reporting-interval", kDefaultReportingIntervalMs, 1,
                            kMaxPerfTimeMs));
  const std::string pattern = arguments.value_or("date-format", kDefaultDateFormat);
  if (const auto date = format_date(pattern, WallTime()); !date)
    return with_context("--date-format", date.error());
  const auto date = [&] { return *format_date(pattern, system_clock().wall()); };
  TRY_ASSIGN(const ConsumerOptions options, consumer_perf_source(arguments, streams.err));

  for (const auto& [old_name, name] :
       {std::pair("messages", "num-records"), std::pair("consumer.config", "command-config")}) {
    if (!arguments.has(old_name)) continue;
    out << "Warning: --" << old_name << " is deprecated. Use --" << name << " instead.\n";
  }
  const bool detailed = arguments.has("show-detailed-stats");
  if (!arguments.has("hide-header")) {
    out << (detailed ? "time, threadId" : "start.time, end.time")
        << ", data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, "
           "fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec"
        << std::endl;
  }
  watch_interrupts();
  const auto report = [&](const bench::Measurement& interval, const bench::Totals& so_far) {
    if (!detailed) return;
    out << date() << ", 0, " << consumer_perf_columns(so_far.all, interval) << std::flush;
  };
  const std::string start = date();
  bench::ConsumerOutcome outcome;
  Result<void> ended =
      measure_consumer(options, records, Consumer::Time(idle_ms),
                       {std::chrono::milliseconds(interval_ms), false, report}, outcome);

  const bench::Measurement& all = outcome.measurement;
  if (outcome.timed_out) {
    out << "WARNING: Exiting before consuming the expected number of records: timeout (" << idle_ms
        << " ms) exceeded. You can use the --timeout option to increase the timeout.\n";
  }
  if (!detailed) out << start << ", " << date() << ", " << consumer_perf_columns(all, all);
  if (arguments.has("print-metrics")) print_consumer_metrics(out, options, all);
  if (json) {
    bench::Report result(arguments.value_or("include", options.topic), 0);
    streams.out << result.add("consume", outcome.fetching()).json() << '\n';
  }
  streams.out.flush();
  return ended;
}

}  // namespace

int consumer_perf_test(const std::vector<std::string>& words, Streams streams) {
  Invocation call("Measure the throughput of a consumer.", consumer_perf_flags(), streams);
  if (const auto code = call.read(words)) return *code;
  if (!call.has("bootstrap-server")) {
    return call.misuse("Missing required option(s) [bootstrap-server]");
  }
  const std::string one_of = "Exactly one of the following arguments is required: ";
  if (call.count({"topic", "include"}) != 1) return call.misuse(one_of + "[topic], [include]");
  if (call.count({"messages", "num-records"}) != 1) {
    return call.misuse(one_of + "[messages], [num-records]");
  }
  return client_exit_code(run_consumer_perf(call, streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
