// kafka-consumer-perf-test.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include <algorithm>

#include "cli/commands/bench/load_consumer.h"
#include "cli/commands/bench/report.h"
#include "cli/framework/interrupts.h"
#include "cli/kafka_tools/perf/date_format.h"
#include "cli/kafka_tools/perf/perf_options.h"
#include "cli/kafka_tools/perf/perf_tools.h"
#include "common/random.h"
#include "common/status.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr char kDefaultDateFormat[] = "yyyy-MM-dd HH:mm:ss:SSS";
constexpr int64_t kDefaultIdleMs = 10'000;
constexpr int64_t kDefaultFetchBytes = 1 << 20;
constexpr int64_t kDefaultSocketBufferBytes = 2 << 20;
// librdkafka's limits.
constexpr int64_t kMaxFetchBytes = 1'000'000'000;
constexpr int64_t kMaxSocketBufferBytes = 100'000'000;

std::vector<Flag> consumer_perf_flags() {
  return with_perf_flags({
      {"topic", Takes::kValue, "Topic to consume"},
      {"include", Takes::kValue, "Regular expression of the topics to consume"},
      {"num-records", Takes::kValue, "Number of records to consume (required)"},
      {"group", Takes::kValue, "Consumer group (default: a new one)"},
      {"from-latest", Takes::kNothing, "Start at the end if the group has no offset"},
      {"fetch-size", Takes::kValue, "Bytes per partition and fetch (default: 1048576)"},
      {"socket-buffer-size", Takes::kValue, "TCP receive buffer in bytes (default: 2097152)"},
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

absl::StatusOr<bench::SourceOptions> consumer_perf_source(const Arguments& arguments,
                                                          std::ostream& err) {
  ASSIGN_OR_RETURN(const std::string file,
                   current_or_deprecated(arguments, "command-config", "consumer.config"));
  ASSIGN_OR_RETURN(JavaProperties properties, properties_of(arguments, "command-property", file));
  ASSIGN_OR_RETURN(const int64_t fetch_bytes,
                   bounded_number(arguments, "fetch-size", kDefaultFetchBytes, 1, kMaxFetchBytes));
  ASSIGN_OR_RETURN(const int64_t buffer_bytes,
                   bounded_number(arguments, "socket-buffer-size", kDefaultSocketBufferBytes, -1,
                                  kMaxSocketBufferBytes));
  // As in Kafka, the flags and their defaults override the properties.
  properties.erase("group.id");
  properties.erase("auto.offset.reset");
  properties["max.partition.fetch.bytes"] = absl::StrCat(fetch_bytes);
  properties["receive.buffer.bytes"] = absl::StrCat(std::max<int64_t>(buffer_bytes, 0));
  properties.emplace("client.id", "perf-consumer-client");
  properties.emplace("allow.auto.create.topics", "true");

  bench::SourceOptions options;
  ASSIGN_OR_RETURN(options.stream, perf_stream(arguments, properties, err));
  options.group =
      arguments.value_or("group", absl::StrCat("perf-consumer-", system_random()->below(100'000)));
  if (options.group.empty()) return absl::InvalidArgumentError("--group should not be empty.");
  options.from_end = arguments.has("from-latest");
  options.wait_for_topic = true;
  options.defaults = {{"allow.auto.create.topics", properties["allow.auto.create.topics"]}};
  if (const auto pattern = arguments.value("include")) {
    options.stream.topic = absl::StrCat("^(", *pattern, ")$");
    options.defaults.emplace_back("topic.blacklist",
                                  "^(__consumer_offsets|__transaction_state|__share_group_state)$");
  } else {
    options.defaults.emplace_back("topic.metadata.refresh.interval.ms", "1000");  // it may be new
  }
  return options;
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

void print_consumer_metrics(std::ostream& out, const bench::SourceOptions& options,
                            const bench::Measurement& all) {
  const std::string fetch = "consumer-fetch-manager-metrics:";
  const auto bytes = static_cast<double>(all.bytes);
  print_client_metrics(out, setting_of(options.stream.properties, "client.id"),
                       {{"consumer-coordinator-metrics:rebalance-latency-total",
                         static_cast<double>(whole_milliseconds(all.rebalancing))},
                        {fetch + "bytes-consumed-rate", bench::per_second(bytes, all.elapsed)},
                        {fetch + "bytes-consumed-total", bytes},
                        {fetch + "records-consumed-rate", all.records_per_second()},
                        {fetch + "records-consumed-total", static_cast<double>(all.records)}});
}

absl::Status run_consumer_perf(const Arguments& arguments, Streams streams) {
  ASSIGN_OR_RETURN(const bool json, wants_json(arguments));
  std::ostream& out = json ? streams.err : streams.out;
  bench::ConsumerLimits limits;
  ASSIGN_OR_RETURN(const std::string count,
                   current_or_deprecated(arguments, "num-records", "messages"));
  ASSIGN_OR_RETURN(limits.records, bounded_number(arguments, count, 0, 0, INT64_MAX));
  ASSIGN_OR_RETURN(const int64_t idle_ms,
                   bounded_number(arguments, "timeout", kDefaultIdleMs, 0, INT64_MAX));
  limits.idle = std::chrono::milliseconds(std::min(idle_ms, kMaxPerfTimeMs));
  ASSIGN_OR_RETURN(const int64_t interval_ms,
                   bounded_number(arguments, "reporting-interval", kDefaultReportingIntervalMs, 1,
                                  kMaxPerfTimeMs));
  const std::string pattern = arguments.value_or("date-format", kDefaultDateFormat);
  RETURN_IF_ERROR(annotate(format_date(pattern, WallTime()).status(), "--date-format"));
  const auto date = [&] { return *format_date(pattern, system_clock().wall()); };
  ASSIGN_OR_RETURN(const bench::SourceOptions options,
                   consumer_perf_source(arguments, streams.err));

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
  bench::RecordSource source(options);
  if (const auto problem = source.open()) return perf_failure(*problem);
  const auto report = [&](const bench::Measurement& interval, const bench::Totals& so_far) {
    if (!detailed) return;
    out << date() << ", 0, " << consumer_perf_columns(so_far.all, interval) << std::flush;
  };
  const std::string start = date();
  const bench::ConsumerOutcome outcome =
      run_consumer(source, limits, {std::chrono::milliseconds(interval_ms), false, report});

  const bench::Measurement& all = outcome.measurement;
  if (outcome.timed_out) {
    out << "WARNING: Exiting before consuming the expected number of records: timeout (" << idle_ms
        << " ms) exceeded. You can use the --timeout option to increase the timeout.\n";
  }
  if (!detailed) out << start << ", " << date() << ", " << consumer_perf_columns(all, all);
  if (arguments.has("print-metrics")) print_consumer_metrics(out, options, all);
  if (json) {
    bench::Report result(arguments.value_or("include", options.stream.topic), 0);
    streams.out << result.add("consume", outcome.fetching()).json() << '\n';
  }
  streams.out.flush();
  return outcome.problem.has_value() ? perf_failure(*outcome.problem) : absl::OkStatus();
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
  return perf_exit_code(run_consumer_perf(call, streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
