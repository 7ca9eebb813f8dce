// kafka-console-share-consumer: prints the records that a share group delivers.

#include <absl/strings/str_cat.h>

#include "cli/framework/interrupts.h"
#include "cli/kafka_tools/console/console_client.h"
#include "cli/kafka_tools/console/line_format.h"
#include "cli/kafka_tools/share/share_tools.h"
#include "cli/output/problem_text.h"
#include "client/share/share_consumer.h"

namespace barnabas::cli::kafka_tools {
namespace {

using client::Acknowledgement;

constexpr char kConsoleShareGroup[] = "console-share-consumer";

std::vector<Flag> share_consumer_flags() {
  return with_common({
      {"topic", Takes::kValue, "Topic to consume"},
      {"group", Takes::kValue, "Share group ID (default: console-share-consumer)"},
      {"max-messages", Takes::kValue, "Exit after this many records"},
      {"timeout-ms", Takes::kValue, "Exit if no record arrives for this many milliseconds"},
      {"reject", Takes::kNothing, "Reject the records"},
      {"release", Takes::kNothing, "Release the records"},
      {"reject-message-on-error", Takes::kNothing, "Reject records that cannot be printed"},
      {"formatter-property", Takes::kValues,
       "print.delivery, and the properties of kafka-console-consumer"},
      {"property", Takes::kValues, "", "formatter-property"},
      {"formatter-config", Takes::kValue, "File with these properties"},
      {"formatter", Takes::kValue, "As for kafka-console-consumer"},
      {"command-property", Takes::kValues,
       "Client property as key=value: group.id, client.id, or a TLS or SASL setting"},
      {"consumer-property", Takes::kValues, "", "command-property"},
      {"consumer-config", Takes::kValue, "", "command-config"},
      {"key-deserializer", Takes::kValue, "As for kafka-console-consumer"},
      {"value-deserializer", Takes::kValue, "As for kafka-console-consumer"},
      {"enable-systest-events", Takes::kNothing, "Print shutdown_complete at the end"},
  });
}

Result<void> run_share_consumer(const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const Formatter formatter, formatter_of(arguments));
  TRY_ASSIGN(const int64_t max_records, arguments.number_or("max-messages", -1));
  TRY_ASSIGN(const int64_t timeout_ms, arguments.number_or("timeout-ms", -1));
  TRY_ASSIGN(JavaProperties properties, client_properties(arguments));
  TRY_ASSIGN(const auto group, named_group(arguments, properties));
  properties.emplace("client.id", kConsoleShareGroup);
  TRY_ASSIGN(const ClientConfig config,
             client_config(ClientRole::kConsumer, properties, streams.err));
  const std::string topic = arguments.value_or("topic", "");
  WireCluster cluster(config.connection, {.timeout = std::chrono::minutes(1), .per_request = true});
  if (config.text("allow.auto.create.topics") != "false") {
    kafka::MetadataRequest request;  // creates the topic, if the cluster does that on first use
    request.topics->emplace_back().name = topic;
    TRY(as_result(cluster.pool().ask<kafka::MetadataResponse>(request).status()));
  }
  const Acknowledgement outcome = arguments.has("reject")    ? Acknowledgement::kReject
                                  : arguments.has("release") ? Acknowledgement::kRelease
                                                             : Acknowledgement::kAccept;
  client::ShareConsumer::Limits limits;
  if (max_records >= 0) limits.max_records = max_records;
  if (timeout_ms >= 0 && timeout_ms <= INT32_MAX)
    limits.max_idle = std::chrono::milliseconds(timeout_ms);
  int64_t count = 0;
  Result<void> ended;
  watch_interrupts();
  const auto end =
      client::ShareConsumer(cluster.pool(), group.value_or(kConsoleShareGroup), {topic})
          .run(limits, {.stopped = [&] { return interrupted() || !ended; },
                        .process =
                            [&](const client::ShareRecord& record) {
                              ++count;
                              const auto line = line_of(formatter, record_view(record));
                              if (line) {
                                streams.out << *line;
                                return outcome;
                              }
                              if (!arguments.has("reject-message-on-error")) {
                                ended = line.error();
                                return Acknowledgement::kRelease;
                              }
                              streams.err << "Error processing message, rejecting this message: "
                                          << message_of(line.error()) << '\n';
                              return Acknowledgement::kReject;
                            },
                        .flush = [&] { return streams.out.flush().good(); },
                        .unconfirmed =
                            [&](const client::Problem& problem) {
                              streams.err << "An acknowledgement failed: " << problem.came_back
                                          << '\n';
                            }});
  if (!end) {
    ended = tool_error(to_text(end.error()));
  } else if (end.value() == client::ShareConsumer::End::kIdle) {
    streams.err << "Error processing message, terminating consumer process: "
                   "org.apache.kafka.common.errors.TimeoutException\n";
  }
  streams.err << "Processed a total of " << count << " messages\n";
  if (arguments.has("enable-systest-events")) streams.out << "shutdown_complete\n";
  return ended;
}

}  // namespace

int console_share_consumer(const std::vector<std::string>& words, Streams streams) {
  Invocation call("Consume records as a share group and print them.", share_consumer_flags(),
                  streams);
  if (const auto code = call.read(words)) return *code;
  if (!call.has("topic")) return call.misuse("--topic is a required argument");
  if (!call.has("bootstrap-server")) return call.missing("bootstrap-server");
  if (call.has("reject") && call.has("release")) {
    return call.misuse("At most one of --reject and --release may be specified.");
  }
  return client_exit_code(run_share_consumer(call, streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
