// kafka-verifiable-consumer: reports assignments, records and commits.

#include <absl/strings/match.h>

#include "cli/framework/interrupts.h"
#include "cli/kafka_tools/console/consumer_config.h"
#include "cli/kafka_tools/consumer/consumer.h"
#include "cli/kafka_tools/verifiable/events.h"
#include "cli/kafka_tools/verifiable/verifiable_tools.h"

namespace barnabas::cli::kafka_tools {
namespace {

std::vector<Flag> verifiable_consumer_flags() {
  return with_common({
      {"topic", Takes::kValue, "Topic to consume (required)"},
      {"group-id", Takes::kValue, "Consumer group ID (required)"},
      {"group-instance-id", Takes::kValue, "ID for static membership"},
      {"group-protocol", Takes::kValue, "classic (default) or consumer"},
      {"group-remote-assignor", Takes::kValue, "Assignor of the consumer protocol"},
      {"assignment-strategy", Takes::kValue,
       "Assignor class of the classic protocol (default: range)"},
      {"session-timeout", Takes::kValue,
       "Session timeout of the classic protocol, in milliseconds"},
      {"max-messages", Takes::kValue, "Exit after this many records (default: -1, no limit)"},
      {"close-timeout", Takes::kValue, "Milliseconds for the last commit (default: 30000)"},
      {"reset-policy", Takes::kValue, "earliest (default), latest or none"},
      {"enable-autocommit", Takes::kNothing, "Commit at intervals, not after each poll"},
      {"verbose", Takes::kNothing, "Print each record"},
      {"consumer.config", Takes::kValue, "", "command-config"},
      {"broker-list", Takes::kValue, "", "bootstrap-server"},
  });
}

Result<ConsumerOptions> verifiable_options(const Arguments& arguments, std::ostream& err) {
  TRY_ASSIGN(JavaProperties properties, client_properties(arguments));
  apply_flags(arguments,
              {{"group-id", "group.id"},
               {"group-instance-id", "group.instance.id"},
               {"session-timeout", "session.timeout.ms"}},
              properties);
  properties["group.protocol"] = arguments.value_or("group-protocol", "classic");
  if (absl::EqualsIgnoreCase(properties["group.protocol"], "consumer")) {
    apply_flags(arguments, {{"group-remote-assignor", "group.remote.assignor"}}, properties);
  } else {
    properties["partition.assignment.strategy"] =
        arguments.value_or("assignment-strategy", "range");
  }
  properties["enable.auto.commit"] = arguments.has("enable-autocommit") ? "true" : "false";
  properties["auto.offset.reset"] = arguments.value_or("reset-policy", "earliest");
  properties.emplace("client.id", "consumer-" + properties["group.id"] + "-" +
                                      arguments.value_or("group-instance-id", "1"));
  TRY_ASSIGN(ConsumerOptions options, consumer_options(arguments, properties, err));
  TRY_ASSIGN(const auto close_ms, arguments.narrow_or<int32_t>("close-timeout", 30'000));
  if (close_ms < 0) return input_error("--close-timeout cannot be negative");
  options.close_timeout = std::chrono::milliseconds(close_ms);
  return options;
}

Json partition_fields(const TopicPartition& one) {
  return {{"topic", one.topic}, {"partition", one.partition}};
}

auto rebalance_printer(std::ostream& out, const char* name) {
  return [&out, name](const PartitionSet& partitions) {
    Json list = Json::array();
    for (const TopicPartition& one : partitions) list.push_back(partition_fields(one));
    print_event(out, name, {{"partitions", list}});
  };
}

// Returns the offset after the last record of each partition.
std::map<TopicPartition, int64_t> print_poll(std::ostream& out,
                                             const std::vector<ConsumerRecord>& records,
                                             bool verbose) {
  std::map<TopicPartition, std::vector<int64_t>> offsets;
  for (const ConsumerRecord& record : records) {
    offsets[*record.partition].push_back(record.offset.value());
    if (!verbose) continue;
    print_event(out, "record_data",
                {{"key", client::value_or_null(record.key)},
                 {"value", client::value_or_null(record.value)},
                 {"topic", record.partition->topic},
                 {"partition", record.partition->partition},
                 {"offset", record.offset.value()}});
  }
  Json list = Json::array();
  std::map<TopicPartition, int64_t> ends;
  for (const auto& [partition, all] : offsets) {
    list.emplace_back(partition_fields(partition))
        .update(Json{{"count", all.size()}, {"minOffset", all.front()}, {"maxOffset", all.back()}});
    ends[partition] = all.back() + 1;
  }
  print_event(out, "records_consumed", {{"count", records.size()}, {"partitions", list}});
  return ends;
}

Result<void> consume_and_report(const ConsumerOptions& options, int64_t left, bool verbose,
                                std::ostream& out) {
  Consumer consumer(options);
  while (left > 0 && !interrupted() && out.good()) {
    const auto records = consumer.poll(left, Consumer::kForever);
    if (has_wait_ended(records)) break;
    if (!records) return records.error();
    left -= std::ssize(*records);
    const auto offsets = print_poll(out, *records, verbose);
    if (!out.good()) consumer.unread(*records);
    if (options.auto_commit || !out.good()) continue;
    const Result<void> outcome = consumer.commit(offsets);
    Json fields;
    for (const auto& [partition, offset] : offsets) {
      fields["offsets"].emplace_back(partition_fields(partition))["offset"] = offset;
    }
    if (!outcome) fields["error"] = message_of(outcome.error());
    fields["success"] = outcome.has_value();
    print_event(out, "offsets_committed", fields);
  }
  if (interrupted()) print_event(out, "shutdown_requested");
  return {};
}

Result<void> run_verifiable_consumer(const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const int64_t count,
             bounded_number(arguments, "max-messages", -1, INT32_MIN, INT32_MAX));
  TRY_ASSIGN(ConsumerOptions options, verifiable_options(arguments, streams.err));
  if (options.group.empty()) return input_error("--group-id should not be empty.");
  options.on_assigned = rebalance_printer(streams.out, "partitions_assigned");
  options.on_revoked = rebalance_printer(streams.out, "partitions_revoked");
  watch_interrupts();
  print_event(streams.out, "startup_complete");
  Result<void> outcome = consume_and_report(options, count < 0 ? INT64_MAX : count,
                                            arguments.has("verbose"), streams.out);
  print_event(streams.out, "shutdown_complete");
  if (!interrupted()) print_event(streams.out, "shutdown_requested");  // as Java's exit hook does
  return outcome;
}

}  // namespace

int verifiable_consumer(const std::vector<std::string>& words, Streams streams) {
  Invocation call("Consume as a group member and print each event as JSON.",
                  verifiable_consumer_flags(), streams);
  if (const auto code = call.read(words)) return *code;
  for (const char* needed : {"bootstrap-server", "topic", "group-id"}) {
    if (!call.has(needed)) return call.missing(needed);
  }
  return client_exit_code(run_verifiable_consumer(call, streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
