// kafka-console-producer: lines of stdin become records.

#include <absl/strings/str_cat.h>
#include <librdkafka/rdkafka.h>
#include <unistd.h>

#include "cli/framework/interrupts.h"
#include "cli/kafka_tools/console/console_client.h"
#include "cli/kafka_tools/console/line_parser.h"

namespace barnabas::cli::kafka_tools {
namespace {

std::vector<Flag> producer_flags() {
  return with_common({
      {"broker-list", Takes::kValue, "", "bootstrap-server"},
      {"topic", Takes::kValue, "Topic to produce to"},
      {"reader-property", Takes::kValues,
       "parse.key, key.separator, parse.headers, headers.delimiter, headers.separator, "
       "headers.key.separator, ignore.error, null.marker"},
      {"property", Takes::kValues, "", "reader-property"},
      {"reader-config", Takes::kValue, "File with these properties"},
      {"command-property", Takes::kValues, "Client property as key=value"},
      {"producer-property", Takes::kValues, "", "command-property"},
      {"producer.config", Takes::kValue, "", "command-config"},
      {"compression-codec", Takes::kMaybe, "none, gzip (the default), snappy, lz4, zstd"},
      {"request-required-acks", Takes::kValue, "0, 1 or all (-1)"},
      {"sync", Takes::kNothing, "Wait for each record to be acknowledged"},
      {"timeout", Takes::kValue, "Time to wait for a batch to fill, in milliseconds"},
      {"request-timeout-ms", Takes::kValue, "Request timeout in milliseconds"},
      {"batch-size", Takes::kValue, "Batch size in bytes"},
      {"max-partition-memory-bytes", Takes::kValue, "", "batch-size"},
      {"message-send-max-retries", Takes::kValue, "Maximum number of retries"},
      {"retry-backoff-ms", Takes::kValue, "Delay before a retry, in milliseconds"},
      {"metadata-expiry-ms", Takes::kValue, "Maximum age of metadata, in milliseconds"},
      {"line-reader", Takes::kValue, "Only the default reader is supported"},
      {"max-block-ms", Takes::kValue,
       "Time to wait for the topic or for buffer space, in milliseconds"},
      {"max-memory-bytes", Takes::kValue, "Size of the buffer for unsent records"},
      {"socket-buffer-size", Takes::kValue, "TCP send buffer in bytes"},
  });
}

Result<JavaProperties> console_producer_properties(const Arguments& arguments) {
  TRY_ASSIGN(JavaProperties properties, client_properties(arguments));
  properties.emplace("client.id", "console-producer");
  if (arguments.has("compression-codec")) {
    const std::string codec = arguments.value_or("compression-codec", "");
    properties["compression.type"] = codec.empty() ? "gzip" : codec;
  }
  apply_flags(arguments,
              {{"request-required-acks", "acks"},
               {"timeout", "linger.ms"},
               {"request-timeout-ms", "request.timeout.ms"},
               {"batch-size", "batch.size"},
               {"message-send-max-retries", "retries"},
               {"retry-backoff-ms", "retry.backoff.ms"},
               {"metadata-expiry-ms", "metadata.max.age.ms"},
               {"max-block-ms", "max.block.ms"},
               {"max-memory-bytes", "buffer.memory"},
               {"socket-buffer-size", "send.buffer.bytes"}},
              properties);
  return properties;
}

void print_failed_send(std::ostream& err, const std::string& topic, const SendResult& result) {
  if (result.error == RD_KAFKA_RESP_ERR_NO_ERROR) return;
  const auto shown = [](std::optional<std::string_view> bytes) {
    return bytes.has_value() ? absl::StrCat(bytes->size(), " bytes") : "null";
  };
  err << "Error when sending message to topic " << topic << " with key: " << shown(result.key)
      << ", value: " << shown(result.value) << " with error: " << rd_kafka_err2name(result.error)
      << ": " << rd_kafka_err2str(result.error) << " (" << result.exception() << ')' << std::endl;
}

Result<void> run_console_producer(const Arguments& arguments, Streams streams) {
  if (const auto name = arguments.value("line-reader");
      name && !name->ends_with("LineMessageReader")) {
    return input_error(*name + " is a Java class; only LineMessageReader is built in");
  }
  TRY_ASSIGN(const auto reader, properties_of(arguments, "reader-property", "reader-config"));
  TRY_ASSIGN(const LineParser parser, LineParser::create(reader));
  TRY_ASSIGN(const JavaProperties properties, console_producer_properties(arguments));
  const std::string topic = arguments.value_or("topic", "");
  ToolProducer producer(
      [&](const SendResult& result) { print_failed_send(streams.err, topic, result); });
  watch_interrupts();
  TRY(producer.open(properties, topic, streams.err, ToolProducer::Defaults::kBulk));
  const bool prompt = ::isatty(STDIN_FILENO) == 1;
  const bool sync = arguments.has("sync");
  Result<void> outcome;
  LineReader lines(streams.in, LineReader::Mode::kText);
  std::string text;
  // A record that is refused does not keep the next ones from being sent, except with --sync.
  for (int64_t number = 1; outcome.has_value(); ++number) {
    if (prompt) streams.out << '>' << std::flush;
    if (!next_line(producer.handle(), lines, text)) break;
    const auto record = parser.parse(text, number);
    outcome = without_value(record);
    if (record) producer.send(*record);
    if (sync || rd_kafka_fatal_error(producer.handle(), nullptr, 0) != 0)
      keep_first_problem(outcome, producer.flush());
  }
  if (streams.in.bad())
    keep_first_problem(outcome, tool_error("stdin could not be read to its end"));
  keep_first_problem(outcome, as_result(lines.status()));
  keep_first_problem(outcome, producer.flush());
  return outcome;
}

}  // namespace

int console_producer(const std::vector<std::string>& words, Streams streams) {
  Invocation call("Produce one record per line of stdin.", producer_flags(), streams);
  if (const auto code = call.read(words)) return *code;
  for (const char* needed : {"bootstrap-server", "topic"}) {
    if (!call.has(needed)) {
      return call.misuse(absl::StrCat("Missing required option(s) [", needed, "]"));
    }
  }
  return client_exit_code(run_console_producer(call, streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
