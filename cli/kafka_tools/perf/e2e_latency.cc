// kafka-e2e-latency: produces one record at a time, and waits until a consumer has it.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include "cli/commands/bench/payloads.h"
#include "cli/kafka_tools/console/consumer_config.h"
#include "cli/kafka_tools/console/tool_producer.h"
#include "cli/kafka_tools/consumer/consumer.h"
#include "cli/kafka_tools/perf/perf_tools.h"
#include "kafka/messages/create_topics.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr std::chrono::milliseconds kRoundTripTimeout{60'000};
constexpr int64_t kRecordsPerProgressLine = 1000;
constexpr int64_t kMaxProbeHeaders = 100'000;
constexpr const char* kRequiredLatencyFlags[] = {"bootstrap-server", "topic", "num-records",
                                                 "producer-acks", "record-size"};

std::vector<Flag> latency_flags() {
  return with_common({
      {"topic", Takes::kValue, "Topic without other producers; created if missing (required)"},
      {"num-records", Takes::kValue, "Number of round trips (required)"},
      {"producer-acks", Takes::kValue, "1 or all (required)"},
      {"record-size", Takes::kValue, "Bytes per value (required)"},
      {"record-key-size", Takes::kMaybe, "Bytes per key (default: 0)"},
      {"num-headers", Takes::kMaybe, "Headers per record (default: 0)"},
      {"record-header-key-size", Takes::kMaybe, "Bytes per header key (default: 0)"},
      {"record-header-size", Takes::kValue, "Bytes per header value, or -1 for null (default: 0)"},
  });
}

// The older form: BROKERS TOPIC RECORDS ACKS SIZE [FILE].
std::vector<std::string> name_positional_words(const std::vector<std::string>& words) {
  const size_t required = std::size(kRequiredLatencyFlags);
  if (words.size() < required || words.size() > required + 1 || words[0].starts_with('-'))
    return words;
  std::vector<std::string> out;
  for (size_t i = 0; i < words.size(); ++i) {
    out.push_back(absl::StrCat("--", i < required ? kRequiredLatencyFlags[i] : "command-config",
                               "=", words[i]));
  }
  return out;
}

Result<ProducerRecord> probe_record(const Arguments& arguments) {
  const auto size = [&](const char* flag, int64_t min) {
    return bounded_number(arguments, flag, 0, min, bench::kMaxPayloadBytes);
  };
  TRY_ASSIGN(const int64_t value, size("record-size", 0));
  TRY_ASSIGN(const int64_t key, size("record-key-size", 0));
  TRY_ASSIGN(const int64_t header_key, size("record-header-key-size", 0));
  TRY_ASSIGN(const int64_t header_value, size("record-header-size", -1));
  TRY_ASSIGN(const int64_t headers,
             bounded_number(arguments, "num-headers", 0, 0, kMaxProbeHeaders));
  if (value + key + headers * (header_key + header_value) > bench::kMaxPayloadBytes) {
    return input_error(
        absl::StrCat("A record should have at most ", bench::kMaxPayloadBytes, " bytes."));
  }
  const auto letters = [](int64_t count) {
    return count < 0 ? std::nullopt : std::optional(std::string(static_cast<size_t>(count), 'A'));
  };
  ProducerRecord out{letters(key), letters(value), {}};
  out.headers.assign(static_cast<size_t>(headers), {*letters(header_key), letters(header_value)});
  return out;
}

Result<void> create_if_missing(const ConsumerOptions& options, std::ostream& out) {
  client::BrokerPool pool(options.connection, {.timeout = kRoundTripTimeout}, {});
  TRY_ASSIGN(const auto metadata, as_result(pool.metadata(std::vector{options.topic})));
  if (metadata.body.topics.empty() ||
      error_of(metadata.body.topics[0]) != ErrorCode::kUnknownTopicOrPartition) {
    return {};
  }
  out << "Topic \"" << options.topic
      << "\" does not exist. Will create topic with 1 partition(s) and replication factor = 1\n";
  kafka::CreateTopicsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = options.topic;
  topic.num_partitions = 1;
  topic.replication_factor = 1;
  TRY_ASSIGN(const auto created, as_result(pool.ask<kafka::CreateTopicsResponse>(request)));
  for (const auto& one : created.body.topics) TRY(check_code(error_of(one), one.error_message));
  return {};
}

Result<void> round_trip(ToolProducer& producer, Consumer& consumer, const ProducerRecord& sent) {
  producer.send(sent);
  TRY(producer.flush());
  TRY_ASSIGN(const auto read, consumer.poll(INT64_MAX, kRoundTripTimeout));
  const auto same = [](const auto& ours, const auto& theirs) {
    return ours.first == theirs.key && ours.second == theirs.value;
  };
  if (read.size() == 1 && read[0].key == sent.key && read[0].value == sent.value &&
      std::ranges::equal(sent.headers, read[0].headers(), same)) {
    return {};
  }
  return tool_error(
      "The consumer read a record that this tool did not send. Use a topic without other "
      "producers.");
}

Result<void> run_e2e_latency(const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const int64_t count, bounded_number(arguments, "num-records", 0, 1, INT32_MAX));
  TRY_ASSIGN(ProducerRecord record, probe_record(arguments));
  TRY_ASSIGN(JavaProperties properties, client_properties(arguments));
  const std::string acks = properties["acks"] = arguments.value_or("producer-acks", "");
  if (acks != "1" && acks != "all") return input_error("--producer-acks should be 1 or all.");
  properties["linger.ms"] = "0";
  properties["fetch.min.bytes"] = "1";
  properties.erase("group.id");
  properties.emplace("client.id", "e2e-latency");
  TRY_ASSIGN(const ConsumerOptions options, consumer_options(arguments, properties, streams.err));
  TRY(create_if_missing(options, streams.out));
  Consumer consumer(options);
  TRY(consumer.seek_all_to_end(kRoundTripTimeout));
  ToolProducer producer([&](const SendResult& result) {
    if (result.error == RD_KAFKA_RESP_ERR_NO_ERROR) return;
    streams.err << result.exception() << ": " << rd_kafka_err2str(result.error) << '\n';
  });
  TRY(producer.open(properties, options.topic, streams.err));
  bench::LatencyHistogram latency;
  for (int64_t i = 0; i < count; ++i) {
    for (std::string* text : {&*record.key, &*record.value})
      std::ranges::fill(*text, static_cast<char>('A' + i % 26));
    const Instant start = system_clock().now();
    TRY(round_trip(producer, consumer, record));
    const Duration elapsed = system_clock().now() - start;
    latency.add(elapsed);
    if (i % kRecordsPerProgressLine != 0) continue;
    streams.out << absl::StrFormat("%d\t%.3f", i, bench::to_seconds(elapsed) * 1000) << std::endl;
  }
  const auto whole_ms = [&](int per_mille) {
    return static_cast<int64_t>(latency.percentile_ms(per_mille));
  };
  streams.out << absl::StrFormat(
      "Avg latency: %.4f ms\nPercentiles: 50th = %d, 99th = %d, 99.9th = %d\n", latency.mean_ms(),
      whole_ms(500), whole_ms(990), whole_ms(999));
  return {};
}

}  // namespace

int e2e_latency(const std::vector<std::string>& words, Streams streams) {
  Invocation call("Measure the time from producing a record to consuming it.", latency_flags(),
                  streams);
  if (const auto code = call.read(name_positional_words(words))) return *code;
  for (const char* needed : kRequiredLatencyFlags) {
    if (!call.has(needed)) return call.missing(needed);
  }
  return client_exit_code(run_e2e_latency(call, streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
