// barnabas bench produce, consume and e2e.

#include <absl/strings/str_cat.h>

#include "cli/commands/bench/end_to_end.h"
#include "cli/commands/bench/load_consumer.h"
#include "cli/commands/bench/load_producer.h"
#include "cli/commands/bench/report.h"
#include "cli/commands/records/streams.h"
#include "cli/commands/table.h"
#include "cli/framework/interrupts.h"

namespace barnabas::cli {
namespace {

constexpr int64_t kMaxBenchRecords = 1'000'000'000'000;
constexpr Milliseconds kMaxBenchTime = std::chrono::hours(24 * 365);
constexpr int64_t kDefaultProduceRecords = 100'000;
constexpr int64_t kDefaultEndToEndRecords = 5000;
constexpr double kDefaultEndToEndRate = 1000;

// The flags of all three subcommands.
struct BenchLimits {
  int64_t records = 0;  // 0: not given
  std::optional<Duration> duration;
  std::optional<Duration> interval;
};

struct BenchProducer {
  bench::ProducerLoad load;
  int32_t size = 1000;
  std::string acks = "all";
  std::string codec = "none";
};

void bench_time_option(Command& command, const char* flag, std::optional<Duration>& target,
                       const char* help) {
  auto& text = command.store<std::optional<std::string>>();
  command.option(flag, text, help);
  command.validate([flag, &text, &target](const Input&) -> Result<void> {
    if (!text.has_value()) return {};
    const auto time = parse_duration(*text);
    if (!time.has_value() || time->count() <= 0 || *time > kMaxBenchTime) {
      return usage_problem(absl::StrCat(flag, " ", *text, " is not a valid time"),
                           "it needs a number with a unit, from 1ms to 365d",
                           absl::StrCat(flag, " 10s"));
    }
    target = *time;
    return {};
  });
}

BenchLimits& bench_limits(Command& command, const char* records_help) {
  auto& limits = command.store<BenchLimits>();
  command.option("-n,--records", limits.records, records_help).range(int64_t{1}, kMaxBenchRecords);
  bench_time_option(command, "--duration", limits.duration, "Stop after this time, such as 30s");
  bench_time_option(command, "--interval", limits.interval,
                    "Time between lines of progress (default: 1s)");
  return limits;
}

void bench_producer_options(Command& command, BenchProducer& producer, const BenchLimits& limits,
                            int32_t min_size, int64_t default_records) {
  command.default_timeout = std::chrono::minutes(2);  // records may wait for a failover
  command.option("-s,--size", producer.size, "Bytes per record (default: 1000)")
      .range(min_size, bench::kMaxPayloadBytes);
  command
      .option("--warmup", producer.load.warmup_records,
              "Also report the results without this many first records")
      .range(int64_t{0}, kMaxBenchRecords);
  command.option("--acks", producer.acks, "Required acknowledgements (default: all)")
      .one_of({"all", "-1", "1", "0"});
  command.option("-z,--compression", producer.codec, "Compression codec (default: none)")
      .one_of({"none", "gzip", "snappy", "lz4", "zstd"});
  command.validate([&, default_records](const Input& input) -> Result<void> {
    bench::ProducerLoad& load = producer.load;
    if (limits.records > 0 || !limits.duration.has_value()) {
      load.records = limits.records > 0 ? limits.records : default_records;
    }
    if (load.warmup_records >= load.records) {
      return usage_problem(absl::StrCat("--warmup covers all ", load.records, " records"),
                           "the warm-up is a part of --records", "a larger --records");
    }
    load.duration = limits.duration;
    load.timeout = input.common.timeout;
    load.latency_from_schedule = true;
    const bool idempotent = producer.acks == "all" || producer.acks == "-1";
    load.defaults = {{"acks", producer.acks},
                     {"enable.idempotence", idempotent ? "true" : "false"},
                     {"compression.codec", producer.codec}};
    return {};
  });
}

bench::Reporting bench_progress(const Output& output, const BenchLimits& limits) {
  bench::Reporting reporting;
  reporting.interval = limits.interval.value_or(reporting.interval);
  reporting.report = [&output](const bench::Measurement& interval, const bench::Totals& so_far) {
    output.note(bench::progress_line(interval, so_far));
  };
  return reporting;
}

// `records` were counted before the problem, if there is one.
int finish_bench(const Output& output, const bench::Report& report, int64_t records,
                 Result<void> result) {
  if (output.data()) {
    output.print_data(report.json(), "results");
  } else {
    output.print(report.table());
  }
  if (result) return 0;
  if (records > 0) result.error().exit = ExitCode::kPartial;
  output.out.flush();
  return output.fail(result.error());
}

}  // namespace

void define_bench_produce(Command& command) {
  auto& producer = command.store<BenchProducer>();
  auto& file = command.store<std::optional<std::string>>();
  auto& payloads = command.store<bench::Payloads>();
  stream_options(command, producer.load.stream);
  const BenchLimits& limits =
      bench_limits(command, "Records to produce (default: 100000, or no limit with --duration)");
  command.option("--rate", producer.load.rate, "Records per second (default: no limit)")
      .range(bench::kMinRate, 1e9);
  bench_producer_options(command, producer, limits, 1, kDefaultProduceRecords);
  command.option("--payload-file", file, "Produce random lines of this file, not random letters")
      .excludes("--size");
  command.validate([&](const Input&) -> Result<void> {
    if (!file.has_value()) return {};
    auto lines = bench::read_payloads(*file, "\r?\n");
    if (!lines.ok()) {
      return usage_problem(std::string(lines.status().message()),
                           "--payload-file needs a file with one record per line",
                           "another file, or --size");
    }
    payloads = bench::chosen_payloads(*std::move(lines));
    return {};
  });
  command.run = [&](const Context& context) {
    const Output& output = context.output;
    TRY_OR_FAIL(output, find_bootstrap(context.client, producer.load.stream));
    if (!payloads) payloads = bench::random_payloads(static_cast<size_t>(producer.size));
    watch_interrupts();
    const bool creates_topic = client::is_unknown_topic(producer.load.stream);
    bench::LoadProducer sender(producer.load);
    TRY_OR_FAIL(output, sender.open());
    if (creates_topic) note_created_topic(output, producer.load.stream.topic);
    const auto outcome = sender.run(payloads, bench_progress(output, limits), interrupted);
    bench::Report report(producer.load.stream.topic, outcome.failed);
    return finish_bench(output, report.add("produce", outcome.totals), outcome.totals.all.records,
                        outcome.result);
  };
}

void define_bench_consume(Command& command) {
  auto& options = command.store<bench::SourceOptions>();
  stream_options(command, options.stream);
  const BenchLimits& limits =
      bench_limits(command, "Records to consume (default: all, or no limit with --duration)");
  command.option("-g,--group", options.group, "Join this group and commit offsets (default: none)")
      .excludes("--partition");
  command.option("--new", options.from_end, "Skip existing records; needs --records or --duration");
  command.validate([&](const Input& input) -> Result<void> {
    options.timeout = input.common.timeout;
    if (!options.from_end || limits.records > 0 || limits.duration.has_value()) return {};
    return usage_problem("--new without a limit", "the test would end before any record arrives",
                         "--new --duration 30s");
  });
  command.run = [&](const Context& context) {
    const Output& output = context.output;
    TRY_OR_FAIL(output, find_bootstrap(context.client, options.stream));
    watch_interrupts();
    bench::RecordSource source(options);
    TRY_OR_FAIL(output, source.open());
    bench::ConsumerLimits until;
    if (limits.records > 0) until.records = limits.records;
    until.duration = limits.duration;
    if (!limits.duration.has_value()) until.idle = options.timeout;
    until.end_of_partitions = limits.records == 0 && !limits.duration.has_value();
    auto outcome = run_consumer(source, until, bench_progress(output, limits));
    if (outcome.timed_out) outcome.result = source.timed_out();
    const bench::Measurement fetched = outcome.fetching();
    if (fetched.records == 0 && outcome.result.has_value()) {
      output.note("there were no records to consume; barnabas bench produce writes some");
    }
    bench::Report report(options.stream.topic, 0);
    return finish_bench(output, report.add("consume", fetched), fetched.records, outcome.result);
  };
}

void define_bench_e2e(Command& command) {
  auto& producer = command.store<BenchProducer>();
  stream_options(command, producer.load.stream);
  const BenchLimits& limits =
      bench_limits(command, "Records to send (default: 5000, or no limit with --duration)");
  command.option("--rate", producer.load.rate, "Records per second (default: 1000)")
      .range(bench::kMinRate, 1e9);
  bench_producer_options(command, producer, limits, bench::kMinEndToEndBytes,
                         kDefaultEndToEndRecords);
  command.run = [&](const Context& context) {
    const Output& output = context.output;
    bench::ProducerLoad& load = producer.load;
    TRY_OR_FAIL(output, find_bootstrap(context.client, load.stream));
    load.rate = load.rate.value_or(kDefaultEndToEndRate);
    load.defaults.emplace_back("linger.ms", "0");
    watch_interrupts();
    ASSIGN_OR_FAIL(
        output, const auto outcome,
        run_end_to_end(load, static_cast<size_t>(producer.size), bench_progress(output, limits)));
    const auto& [produced, received] = outcome;
    bench::Report report(load.stream.topic, produced.failed);
    report.add("produce", produced.totals).add("end_to_end", received);
    return finish_bench(output, report, received.all.records, produced.result);
  };
}

}  // namespace barnabas::cli
