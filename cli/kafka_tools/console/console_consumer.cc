// kafka-console-consumer: records become lines on stdout.

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <random>

#include "cli/framework/interrupts.h"
#include "cli/kafka_tools/console/consumer_config.h"
#include "cli/kafka_tools/console/line_format.h"
#include "cli/kafka_tools/consumer/consumer.h"

namespace barnabas::cli::kafka_tools {
namespace {

std::vector<Flag> consumer_flags() {
  return with_common({
      {"topic", Takes::kValue, "Topic to consume"},
      {"include", Takes::kValue, "Regular expression of topics to consume"},
      {"whitelist", Takes::kValue, "", "include"},
      {"from-beginning", Takes::kNothing,
       "Start at the earliest offset if the group has no committed offset"},
      {"partition", Takes::kValue, "Consume only this partition"},
      {"offset", Takes::kValue,
       "Start offset: a number, earliest or latest (default); needs --partition"},
      {"group", Takes::kValue, "Consumer group ID"},
      {"max-messages", Takes::kValue, "Exit after this many records"},
      {"timeout-ms", Takes::kValue, "Exit if no record arrives for this many milliseconds"},
      {"isolation-level", Takes::kValue, "read_uncommitted (the default) or read_committed"},
      {"formatter-property", Takes::kValues,
       "print.timestamp, print.partition, print.offset, print.epoch, print.headers, print.key, "
       "print.value, "
       "key.separator, line.separator, headers.separator, null.literal, key.deserializer, "
       "value.deserializer"},
      {"property", Takes::kValues, "", "formatter-property"},
      {"formatter-config", Takes::kValue, "File with these properties"},
      {"formatter", Takes::kValue, "One of Kafka's formatters, such as OffsetsMessageFormatter"},
      {"command-property", Takes::kValues, "Client property as key=value"},
      {"consumer-property", Takes::kValues, "", "command-property"},
      {"consumer.config", Takes::kValue, "", "command-config"},
      {"key-deserializer", Takes::kValue, "One of Kafka's deserializers, such as LongDeserializer"},
      {"value-deserializer", Takes::kValue, "Value deserializer; same choices as for keys"},
      {"skip-message-on-error", Takes::kNothing, "Skip records that cannot be printed"},
      {"enable-systest-events", Takes::kNothing, "Print shutdown_complete at the end"},
  });
}

Result<int64_t> start_offset(const Arguments& arguments) {
  const std::string text =
      arguments.value_or("offset", arguments.has("from-beginning") ? "earliest" : "latest");
  if (absl::EqualsIgnoreCase(text, "earliest")) return client::kAtStart;
  if (absl::EqualsIgnoreCase(text, "latest")) return client::kAtEnd;
  int64_t offset = 0;
  if (absl::SimpleAtoi(text, &offset) && offset >= 0) return offset;
  return input_error(absl::StrCat(
      "The provided offset value '", text,
      "' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long"));
}

Result<ConsumerOptions> console_options(const Arguments& arguments, std::ostream& err) {
  TRY_ASSIGN(JavaProperties properties, client_properties(arguments));
  TRY_ASSIGN(const auto group, named_group(arguments, properties));
  if (!arguments.has("partition")) {
    properties["group.id"] =
        group.value_or(absl::StrCat("console-consumer-", std::random_device{}() % 100000));
  } else if (group.has_value()) {
    return input_error("Options group and partition cannot be specified together.");
  }
  if (!group.has_value()) properties.emplace("enable.auto.commit", "false");
  if (arguments.has("from-beginning")) properties.emplace("auto.offset.reset", "earliest");
  properties.emplace("client.id", "console-consumer");
  apply_flags(arguments, {{"isolation-level", "isolation.level"}}, properties);
  TRY_ASSIGN(ConsumerOptions options, consumer_options(arguments, properties, err));
  if (arguments.has("from-beginning") && options.reset != OffsetReset::kEarliest) {
    options.warn("--from-beginning overrides auto.offset.reset=" + properties["auto.offset.reset"]);
    options.reset = OffsetReset::kEarliest;
  }
  return options;
}

RecordView view_of(const ConsumerRecord& record) {
  RecordView view{record.partition->topic,
                  record.partition->partition,
                  record.offset.value(),
                  record.timestamp,
                  record.key,
                  record.value};
  for (const auto& [key, value] : record.headers()) view.headers.emplace_back(key, value);
  view.log_append_time = record.log_append_time;
  return view;
}

struct RecordPrinter {
  const Formatter& formatter;
  bool skips_errors;
  Streams streams;
  int64_t count = 0;

  Result<void> print(const ConsumerRecord& record) {
    ++count;
    const auto line = line_of(formatter, view_of(record));
    if (line) {
      streams.out << *line;
    } else if (skips_errors) {
      streams.err << "Error processing message, skipping this message: " << message_of(line.error())
                  << '\n';
    }
    return skips_errors ? Result<void>() : without_value(line);
  }

  Result<void> print_all(Consumer& consumer, int64_t limit, Consumer::Time timeout) {
    Result<void> outcome;
    while (outcome.has_value() && count < limit && !interrupted() && streams.out.good()) {
      TRY_ASSIGN(const auto records, consumer.poll(limit - count, timeout));
      size_t done = 0;
      while (outcome.has_value() && done < records.size()) outcome = print(records[done++]);
      consumer.unread(std::span(records).subspan(streams.out.flush().good() ? done : 0));
    }
    return outcome;
  }
};

Result<void> run_console_consumer(const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const auto formatter, formatter_of(arguments));
  TRY_ASSIGN(const auto limit, arguments.number_or("max-messages", -1));
  TRY_ASSIGN(const auto timeout_ms, arguments.number_or("timeout-ms", -1));
  TRY_ASSIGN(const auto partition, bounded_number(arguments, "partition", -1, 0, INT32_MAX));
  TRY_ASSIGN(const auto offset, start_offset(arguments));
  TRY_ASSIGN(const ConsumerOptions options, console_options(arguments, streams.err));
  watch_interrupts();
  std::optional<Consumer> consumer(options);
  if (partition >= 0) consumer->seek({options.topic, static_cast<int32_t>(partition)}, offset);
  RecordPrinter printer{formatter, arguments.has("skip-message-on-error"), streams};
  const Result<void> outcome =
      printer.print_all(*consumer, limit < 0 ? INT64_MAX : limit,
                        timeout_ms < 0 ? Consumer::kForever : Consumer::Time(timeout_ms));
  if (has_wait_ended(outcome) && !interrupted()) {
    streams.err << "Error processing message, terminating consumer process: "
                << message_of(outcome.error()) << '\n';
  }
  consumer.reset();
  streams.err << "Processed a total of " << printer.count << " messages\n";
  if (arguments.has("enable-systest-events")) streams.out << "shutdown_complete\n";
  return has_wait_ended(outcome) ? Result<void>() : outcome;
}

}  // namespace

int console_consumer(const std::vector<std::string>& words, Streams streams) {
  Invocation call("Consume records and print them.", consumer_flags(), streams);
  if (const auto code = call.read(words)) return *code;
  if (!call.has("bootstrap-server")) {
    return call.misuse("Missing required option(s) [bootstrap-server]");
  }
  if (call.has("topic") == call.has("include")) {
    return call.misuse("Exactly one of --include/--topic is required.");
  }
  if (call.has("offset") && !call.has("partition")) {
    return call.misuse("The partition is required when offset is specified.");
  }
  if (call.has("offset") && call.has("from-beginning")) {
    return call.misuse("Options from-beginning and offset cannot be specified together.");
  }
  if (call.has("partition") && !call.has("topic")) {
    return call.misuse("The topic is required when partition is specified.");
  }
  return client_exit_code(run_console_consumer(call, streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
