// kafka-producer-perf-test.

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include <algorithm>
#include <cmath>
#include <filesystem>

#include "cli/commands/bench/load_producer.h"
#include "cli/commands/bench/report.h"
#include "cli/framework/interrupts.h"
#include "cli/kafka_tools/console/producer_config.h"
#include "cli/kafka_tools/framework/java_pattern.h"
#include "cli/kafka_tools/perf/perf_options.h"
#include "cli/kafka_tools/perf/perf_tools.h"
#include "common/random.h"
#include "common/utf8.h"
#include "common/uuid.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr int64_t kDefaultTransactionMs = 3000;
constexpr int64_t kDefaultTransactionTimeoutMs = 60'000;

std::vector<Flag> producer_perf_flags() {
  return with_perf_flags({
      {"topic", Takes::kValue, "Topic to produce to (required)"},
      {"num-records", Takes::kValue, "Number of records to produce (required)"},
      {"throughput", Takes::kValue, "Records per second, or -1 for no limit (required)"},
      {"record-size", Takes::kValue, "Produce random letters, this many bytes per record"},
      {"payload-file", Takes::kValue, "Produce random records of this file"},
      {"payload-delimiter", Takes::kValue,
       "Regular expression between the file's records (default: \\n)"},
      {"payload-monotonic", Takes::kNothing, "Produce the numbers 0, 1, 2, ..."},
      {"key-distribution", Takes::kValue, "Keys: none (default), range (in turn) or random"},
      {"record-key-range", Takes::kValue, "Keys are the numbers below this one"},
      {"random-seed", Takes::kValue, "Seed of random keys and values (default: 0)"},
      {"warmup-records", Takes::kValue, "Also print a summary without this many first records"},
      {"transactional-id", Takes::kValue, "Produce in transactions, with this ID"},
      {"transaction-duration-ms", Takes::kValue,
       "Produce in transactions, and commit at this interval (default: 3000)"},
      {"command-property", Takes::kValues, "Client properties as key=value key=value ..."},
      {"producer-props", Takes::kValues, "Deprecated name of --command-property"},
      {"producer.config", Takes::kValue, "Deprecated name of --command-config"},
  });
}

// "--producer-props a=1 b=2" becomes "--producer-props a=1 --producer-props b=2".
std::vector<std::string> repeat_property_flags(const std::vector<std::string>& words) {
  std::vector<std::string> out;
  std::string flag;
  for (const std::string& word : words) {
    if (word.starts_with("--")) {
      flag = word == "--producer-props" || word == "--command-property" ? word : "";
    } else if (!flag.empty() && out.back() != flag) {
      out.push_back(flag);
    }
    out.push_back(word);
  }
  return out;
}

Result<JavaProperties> producer_perf_properties(const Arguments& arguments, std::ostream& out) {
  TRY_ASSIGN(const std::string words,
             current_or_deprecated(arguments, "command-property", "producer-props"));
  TRY_ASSIGN(const std::string file,
             current_or_deprecated(arguments, "command-config", "producer.config"));
  for (const auto& [old_name, name] : {std::pair("producer-props", "command-property"),
                                       std::pair("producer.config", "command-config")}) {
    if (!arguments.has(old_name)) continue;
    out << "Option --" << old_name << " has been deprecated and will be removed in a future "
        << "version. Use --" << name << " instead.\n";
  }
  TRY_ASSIGN(JavaProperties properties, client_properties(arguments, words, file));
  properties.emplace("client.id", "perf-producer-client");
  return properties;
}

Result<void> read_transaction_flags(const Arguments& arguments, JavaProperties& properties,
                                    bench::ProducerLoad& load) {
  TRY_ASSIGN(const int64_t ms, bounded_number(arguments, "transaction-duration-ms",
                                              kDefaultTransactionMs, 1, kMaxPerfTimeMs));
  load.transaction_duration = std::chrono::milliseconds(ms);
  if (const auto id = properties.extract("transactional.id")) load.transactional_id = id.mapped();
  if (arguments.has("transactional-id"))
    load.transactional_id = arguments.value("transactional-id");
  if (!load.transactional_id.has_value() && arguments.has("transaction-duration-ms")) {
    load.transactional_id = "performance-producer-" + Uuid::make(*system_random()).text();
  }
  return {};
}

Result<bench::Payloads> producer_perf_keys(const Arguments& arguments) {
  const std::string kind = arguments.value_or("key-distribution", "none");
  if (kind != "none" && kind != "range" && kind != "random") {
    return input_error("--key-distribution must be none, range or random.");
  }
  if (arguments.has("record-key-range") == (kind == "none")) {
    return input_error("Give --record-key-range together with --key-distribution range or random.");
  }
  if (kind == "none") return bench::Payloads();
  TRY_ASSIGN(const int64_t range, bounded_number(arguments, "record-key-range", 0, 1, INT32_MAX));
  TRY_ASSIGN(const int64_t seed, arguments.number_or("random-seed", 0));
  return bench::numbered_payloads(range,
                                  kind == "random" ? std::optional<uint64_t>(seed) : std::nullopt);
}

Result<bench::ProducerLoad> producer_perf_load(const Arguments& arguments, std::ostream& out,
                                               std::ostream& err) {
  bench::ProducerLoad load;
  TRY_ASSIGN(load.records, bounded_number(arguments, "num-records", 0, 1, INT64_MAX));
  TRY_ASSIGN(load.warmup_records, arguments.number_or("warmup-records", 0));
  if (load.warmup_records >= load.records) {
    return input_error(
        "The value for --warmup-records must be strictly fewer than the number of records in the "
        "test, --num-records.");
  }
  TRY_ASSIGN(load.keys, producer_perf_keys(arguments));
  double rate = 0;
  if (!absl::SimpleAtod(arguments.value_or("throughput", ""), &rate) || std::isnan(rate) ||
      (rate >= 0 && rate < bench::kMinRate)) {
    return input_error(
        absl::StrCat("--throughput should be -1, or at least ", bench::kMinRate, "."));
  }
  if (rate > 0) load.rate = rate;
  TRY_ASSIGN(JavaProperties properties, producer_perf_properties(arguments, out));
  TRY(read_transaction_flags(arguments, properties, load));
  TRY_ASSIGN(const ClientConfig config, client_config(ClientRole::kProducer, properties, err));
  load.stream = producer_stream(config, arguments.value_or("topic", ""), err);
  if (load.transactional_id.has_value()) {
    load.timeout = std::chrono::milliseconds(
        config.number("transaction.timeout.ms", kDefaultTransactionTimeoutMs));
    // librdkafka rejects a delivery timeout above the transaction's.
    std::erase_if(load.stream.properties,
                  [](const auto& one) { return one.first == "delivery.timeout.ms"; });
  }
  return load;
}

Result<std::vector<std::string>> read_payload_file(const std::string& path,
                                                   const std::string& delimiter) {
  TRY_ASSIGN(const std::string text, as_result(read_file_bytes(path)));
  const auto pattern = JavaPattern::compile(delimiter);
  if (!is_utf8(text) || !pattern || pattern->matches("")) {
    return as_result(
        bench::split_payloads(text, delimiter));  // takes binary files, and names the mistakes
  }
  TRY_ASSIGN(std::vector<std::string> values, pattern->split(text));
  if (values.back().empty()) values.pop_back();
  if (!values.empty() && values.front().empty()) values.erase(values.begin());
  if (values.empty()) return input_error("the payload file has no records");
  return values;
}

Result<bench::Payloads> producer_perf_payloads(const Arguments& arguments, std::ostream& out) {
  if (arguments.has("payload-monotonic")) return bench::counting_payloads();
  TRY_ASSIGN(const int64_t seed, arguments.number_or("random-seed", 0));
  if (arguments.has("record-size")) {
    TRY_ASSIGN(const int64_t size,
               bounded_number(arguments, "record-size", 0, 1, bench::kMaxPayloadBytes));
    return bench::random_payloads(static_cast<size_t>(size), static_cast<uint64_t>(seed));
  }
  const std::string path = arguments.value_or("payload-file", "");
  std::error_code ignored;
  out << "Reading payloads from: " << std::filesystem::absolute(path, ignored).string() << '\n';
  TRY_ASSIGN(std::vector<std::string> values,
             read_payload_file(path, arguments.value_or("payload-delimiter", "\\n")));
  out << "Number of records read: " << values.size() << '\n';
  return bench::chosen_payloads(std::move(values), static_cast<uint64_t>(seed));
}

std::string producer_interval_line(const bench::Measurement& sent) {
  return absl::StrFormat(
      "%d records sent, %.1f records/sec (%.2f MB/sec), %.1f ms avg latency, %.1f ms max "
      "latency.\n",
      sent.records, sent.records_per_second(), sent.mebibytes_per_second(), sent.latency.mean_ms(),
      sent.latency.max_ms());
}

std::string producer_summary_line(const bench::Measurement& sent, const char* phase) {
  const auto whole_ms = [&](int per_mille) {
    return static_cast<int64_t>(sent.latency.percentile_ms(per_mille));
  };
  return absl::StrFormat(
      "%d%s records sent, %f records/sec (%.2f MB/sec), %.2f ms avg latency, %.2f ms max latency, "
      "%d ms 50th, %d ms 95th, %d ms 99th, %d ms 99.9th.\n",
      sent.records, phase, sent.records_per_second(), sent.mebibytes_per_second(),
      sent.latency.mean_ms(), sent.latency.max_ms(), whole_ms(500), whole_ms(950), whole_ms(990),
      whole_ms(999));
}

Result<void> run_producer_perf(const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const bool json, wants_json(arguments));
  std::ostream& out = json ? streams.err : streams.out;
  TRY_ASSIGN(const int64_t interval_ms,
             bounded_number(arguments, "reporting-interval", kDefaultReportingIntervalMs, 1,
                            kMaxPerfTimeMs));
  TRY_ASSIGN(const bench::Payloads payloads, producer_perf_payloads(arguments, out));
  TRY_ASSIGN(const bench::ProducerLoad load, producer_perf_load(arguments, out, streams.err));
  watch_interrupts();
  bench::LoadProducer producer(load);
  if (const auto opened = producer.open(); !opened) return perf_failure(opened.error());
  if (load.warmup_records > 0) {
    out << "Warmup first " << load.warmup_records
        << " records. Steady state results will print after the complete test summary."
        << std::endl;
  }
  bool steady = false;
  const auto report = [&](const bench::Measurement& interval, const bench::Totals& so_far) {
    if (so_far.steady.has_value() && !std::exchange(steady, true)) out << "In steady state.\n";
    out << producer_interval_line(interval) << std::flush;
  };
  const bench::ProducerOutcome outcome =
      producer.run(payloads, {std::chrono::milliseconds(interval_ms), false, report}, interrupted);

  const auto& [all, after_warmup] = outcome.totals;
  out << producer_summary_line(all, "");
  if (after_warmup.has_value()) out << producer_summary_line(*after_warmup, " steady state");
  if (arguments.has("print-metrics")) {
    const auto failed = static_cast<double>(outcome.failed);
    print_client_metrics(
        out, load.stream.connection.client_id,
        {{"producer-metrics:record-error-rate", bench::per_second(failed, all.elapsed)},
         {"producer-metrics:record-error-total", failed},
         {"producer-metrics:record-send-rate", all.records_per_second()},
         {"producer-metrics:record-send-total", static_cast<double>(all.records)}});
  }
  if (json) {
    bench::Report result(load.stream.topic, outcome.failed);
    streams.out << result.add("produce", outcome.totals).json() << '\n';
  }
  streams.out.flush();
  return outcome.result.has_value() ? Result<void>() : perf_failure(outcome.result.error());
}

}  // namespace

int producer_perf_test(const std::vector<std::string>& words, Streams streams) {
  Invocation call("Measure the throughput and latency of a producer.", producer_perf_flags(),
                  streams);
  if (const auto code = call.read(repeat_property_flags(words))) return *code;
  for (const char* needed : {"topic", "num-records", "throughput"}) {
    if (call.has(needed)) continue;
    return call.misuse(absl::StrCat("argument --", needed, " is required"));
  }
  if (call.count({"record-size", "payload-file", "payload-monotonic"}) != 1) {
    return call.misuse(
        "Exactly one of --record-size, --payload-file and --payload-monotonic is required.");
  }
  return client_exit_code(run_producer_perf(call, streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
