// kafka-verifiable-producer: produces increasing numbers, and reports the result of each.

#include <absl/strings/str_cat.h>

#include "cli/framework/interrupts.h"
#include "cli/kafka_tools/console/console_client.h"
#include "cli/kafka_tools/console/tool_producer.h"
#include "cli/kafka_tools/verifiable/events.h"
#include "cli/kafka_tools/verifiable/verifiable_tools.h"

namespace barnabas::cli::kafka_tools {
namespace {

std::vector<Flag> verifiable_producer_flags() {
  return with_common({
      {"topic", Takes::kValue, "Topic to produce to (required)"},
      {"max-messages", Takes::kValue, "Number of records (default: -1, no limit)"},
      {"throughput", Takes::kValue, "Records per second (default: -1, no limit)"},
      {"acks", Takes::kValue, "0, 1 or -1 (default)"},
      {"message-create-time", Takes::kValue, "Timestamp of the first record, in ms since 1970"},
      {"value-prefix", Takes::kValue, "Put this number and a dot before each value"},
      {"repeating-keys", Takes::kValue, "Use the keys from 0 to this number minus 1 in turn"},
      {"producer.config", Takes::kValue, "", "command-config"},
      {"broker-list", Takes::kValue, "", "bootstrap-server"},
  });
}

void print_send_result(std::ostream& out, const std::string& topic, const SendResult& result) {
  Json fields{{"key", client::value_or_null(result.key)},
              {"value", client::value_or_null(result.value)},
              {"topic", topic}};
  if (result.error == RD_KAFKA_RESP_ERR_NO_ERROR) {
    fields["partition"] = result.partition;
    fields["offset"] = result.offset;
    return print_event(out, "producer_send_success", fields);
  }
  fields["exception"] = "class " + result.exception();
  fields["message"] = rd_kafka_err2str(result.error);
  print_event(out, "producer_send_error", fields);
}

Result<void> run_verifiable_producer(const Arguments& arguments, Streams streams) {
  const auto integer = [&](const char* flag) {
    return bounded_number(arguments, flag, -1, INT32_MIN, INT32_MAX);
  };
  TRY_ASSIGN(const int64_t count, integer("max-messages"));
  TRY_ASSIGN(const int64_t rate, integer("throughput"));
  TRY_ASSIGN(const int64_t prefix, integer("value-prefix"));
  TRY_ASSIGN(const int64_t keys, integer("repeating-keys"));
  TRY_ASSIGN(const int64_t acks, bounded_number(arguments, "acks", -1, -1, 1));
  TRY_ASSIGN(const int64_t first_time,
             bounded_number(arguments, "message-create-time", -1, -1, INT64_MAX / 2));
  TRY_ASSIGN(JavaProperties properties, client_properties(arguments));
  properties.insert({{"acks", absl::StrCat(acks)}, {"retries", "0"}, {"client.id", "producer-1"}});
  const std::string topic = arguments.value_or("topic", "");
  int64_t sent = 0, acked = 0;
  ToolProducer producer([&](const SendResult& result) {
    if (result.error == RD_KAFKA_RESP_ERR_NO_ERROR) ++acked;
    print_send_result(streams.out, topic, result);
  });
  watch_interrupts();
  TRY(producer.open(properties, topic, streams.err));
  print_event(streams.out, "startup_complete");
  const auto seconds = [start = std::chrono::steady_clock::now()] {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
  };
  while (sent != count && !interrupted() && streams.out.good()) {
    const double elapsed = sent == 0 ? 0 : seconds();
    if (rate >= 0 && static_cast<double>(sent) > elapsed * static_cast<double>(rate)) {
      producer.poll(2);
      continue;
    }
    ProducerRecord record;
    record.value =
        arguments.has("value-prefix") ? absl::StrCat(prefix, ".", sent) : absl::StrCat(sent);
    if (arguments.has("repeating-keys")) record.key = absl::StrCat(keys > 0 ? sent % keys : sent);
    if (first_time >= 0) {
      record.timestamp_ms = std::max<int64_t>(first_time + static_cast<int64_t>(elapsed * 1000), 1);
    }
    producer.send(record);
    ++sent;
  }
  Result<void> outcome = producer.flush();
  print_event(streams.out, "shutdown_complete");
  print_event(streams.out, "tool_data",
              {{"sent", sent},
               {"acked", acked},
               {"target_throughput", rate},
               {"avg_throughput", static_cast<double>(acked) / seconds()}});
  return outcome;
}

}  // namespace

int verifiable_producer(const std::vector<std::string>& words, Streams streams) {
  Invocation call("Produce increasing numbers and print each result as JSON.",
                  verifiable_producer_flags(), streams);
  if (const auto code = call.read(words)) return *code;
  for (const char* needed : {"bootstrap-server", "topic"}) {
    if (!call.has(needed)) return call.missing(needed);
  }
  return client_exit_code(run_verifiable_producer(call, streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
