// kafka-console-consumer: records become lines on stdout.

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <librdkafka/rdkafka.h>

#include <chrono>
#include <memory>
#include <random>

#include "cli/framework/interrupts.h"
#include "cli/kafka_tools/console/console_client.h"
#include "cli/kafka_tools/console/line_format.h"
#include "cli/output/output.h"
#include "client/kafka_client.h"
#include "common/status.h"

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
       "print.timestamp, print.partition, print.offset, print.headers, print.key, print.value, "
       "key.separator, line.separator, headers.separator, null.literal, key.deserializer, "
       "value.deserializer"},
      {"property", Takes::kValues, "", "formatter-property"},
      {"formatter-config", Takes::kValue, "File with these properties"},
      {"formatter", Takes::kValue,
       "OffsetsMessageFormatter, GroupMetadataMessageFormatter or TransactionLogMessageFormatter"},
      {"command-property", Takes::kValues, "Client property as key=value"},
      {"consumer-property", Takes::kValues, "", "command-property"},
      {"consumer.config", Takes::kValue, "", "command-config"},
      {"key-deserializer", Takes::kValue,
       "Key deserializer: StringDeserializer (default), Long..., Integer..., Short..., Double..., "
       "Float..."},
      {"value-deserializer", Takes::kValue, "Value deserializer; same choices as for keys"},
      {"skip-message-on-error", Takes::kNothing, "Skip records that cannot be printed"},
      {"enable-systest-events", Takes::kNothing, "Ignored; accepted for compatibility"},
  });
}

absl::StatusOr<int64_t> start_offset(const Arguments& arguments) {
  const std::string text =
      arguments.value_or("offset", arguments.has("from-beginning") ? "earliest" : "latest");
  if (text == "earliest") return RD_KAFKA_OFFSET_BEGINNING;
  if (text == "latest") return RD_KAFKA_OFFSET_END;
  int64_t offset = 0;
  if (absl::SimpleAtoi(text, &offset) && offset >= 0) return offset;
  return absl::InvalidArgumentError(absl::StrCat(
      "The provided offset value '", text,
      "' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long"));
}

absl::Status begin(rd_kafka_t* handle, const Arguments& arguments) {
  rd_kafka_poll_set_consumer(handle);
  const client::PartitionList list(rd_kafka_topic_partition_list_new(1));
  rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;
  if (arguments.has("partition")) {
    ASSIGN_OR_RETURN(const auto index, arguments.number("partition"));
    ASSIGN_OR_RETURN(const auto offset, start_offset(arguments));
    rd_kafka_topic_partition_list_add(list.get(), arguments.value_or("topic", "").c_str(),
                                      static_cast<int32_t>(index))
        ->offset = offset;
    error = rd_kafka_assign(handle, list.get());
  } else {
    // librdkafka searches for a pattern in the name, Kafka's client matches the whole of it.
    const std::string name = arguments.has("topic")
                                 ? arguments.value_or("topic", "")
                                 : absl::StrCat("^(", arguments.value_or("include", ""), ")$");
    rd_kafka_topic_partition_list_add(list.get(), name.c_str(), RD_KAFKA_PARTITION_UA);
    error = rd_kafka_subscribe(handle, list.get());
  }
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return absl::OkStatus();
  return absl::InvalidArgumentError(rd_kafka_err2str(error));
}

// Reads until the count is reached, nothing came in time, or somebody interrupts. `skip`: goes on
// behind a record that cannot be printed.
absl::Status read_all(rd_kafka_t* handle, const Formatter& formatter, bool skip, int64_t at_most,
                      int64_t timeout_ms, int64_t& count, Streams streams) {
  using Clock = std::chrono::steady_clock;
  Clock::time_point last = Clock::now();
  while ((at_most < 0 || count < at_most) && !interrupted() && streams.out.good()) {
    rd_kafka_message_t* const message = rd_kafka_consumer_poll(handle, 100);
    if (message == nullptr) {
      streams.out.flush();
      if (timeout_ms >= 0 && Clock::now() - last > std::chrono::milliseconds(timeout_ms)) {
        streams.err << "Error processing message, terminating consumer process: "
                       "org.apache.kafka.common.errors.TimeoutException\n";
        return absl::OkStatus();
      }
      continue;
    }
    const std::unique_ptr<rd_kafka_message_t, decltype(&rd_kafka_message_destroy)> owned(
        message, rd_kafka_message_destroy);
    if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
      ++count;
      last = Clock::now();
      const auto line = line_of(formatter, record_view("", *message, formatter.headers));
      if (line.ok()) {
        streams.out << *line;
      } else if (skip) {
        streams.err << "Error processing message, skipping this message: "
                    << line.status().message() << '\n';
      } else {
        return line.status();
      }
    } else if (message->err == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART ||
               message->err == RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC) {
      // The topic may still come into being, as Kafka's own tool hopes.
      streams.err << rd_kafka_message_errstr(message) << '\n';
    } else if (message->err != RD_KAFKA_RESP_ERR__PARTITION_EOF) {
      return absl::UnavailableError(rd_kafka_message_errstr(message));
    }
  }
  return absl::OkStatus();
}

// Kafka's consumer commits where it stands in every partition that it was given, also where it has
// read nothing; librdkafka only behind what it has read. Does the rest, as well as it can in a
// moment: a tool that has done its work must not fail over this.
void commit_where_nothing_was_read(rd_kafka_t* handle, bool from_beginning) {
  constexpr int kMoment = 2000;
  rd_kafka_topic_partition_list_t* given = nullptr;
  if (rd_kafka_assignment(handle, &given) != RD_KAFKA_RESP_ERR_NO_ERROR) return;
  const client::PartitionList assigned(given);
  if (rd_kafka_position(handle, given) != RD_KAFKA_RESP_ERR_NO_ERROR) return;
  const client::PartitionList unread(rd_kafka_topic_partition_list_new(given->cnt));
  for (int i = 0; i < given->cnt; ++i) {
    const rd_kafka_topic_partition_t& one = given->elems[i];
    if (one.offset < 0) {
      rd_kafka_topic_partition_list_add(unread.get(), one.topic, one.partition);
    }
  }
  if (unread->cnt == 0 ||
      rd_kafka_committed(handle, unread.get(), kMoment) != RD_KAFKA_RESP_ERR_NO_ERROR) {
    return;
  }
  const client::PartitionList commits(rd_kafka_topic_partition_list_new(unread->cnt));
  for (int i = 0; i < unread->cnt; ++i) {
    const rd_kafka_topic_partition_t& one = unread->elems[i];
    int64_t low = 0;
    int64_t high = 0;
    if (one.offset >= 0 || one.err != RD_KAFKA_RESP_ERR_NO_ERROR ||
        rd_kafka_query_watermark_offsets(handle, one.topic, one.partition, &low, &high, kMoment) !=
            RD_KAFKA_RESP_ERR_NO_ERROR) {
      continue;
    }
    rd_kafka_topic_partition_list_add(commits.get(), one.topic, one.partition)->offset =
        from_beginning ? low : high;
  }
  if (commits->cnt > 0) rd_kafka_commit(handle, commits.get(), 0);
}

// With a pattern the topics that clusters keep for themselves are left out, unless asked for.
void leave_out_internal_topics(const Arguments& arguments, Settings& settings) {
  if (arguments.has("include") && setting_of(settings, kExcludeInternalTopics) != "false") {
    settings.emplace_back("topic.blacklist",
                          "^(__consumer_offsets|__transaction_state|__share_group_state)$");
  }
  std::erase_if(settings,
                [&](const auto& setting) { return setting.first == kExcludeInternalTopics; });
}

absl::Status run_console_consumer(const Arguments& arguments, Streams streams) {
  ASSIGN_OR_RETURN(const auto formatter, formatter_of(arguments));
  ASSIGN_OR_RETURN(const auto at_most, arguments.number_or("max-messages", -1));
  ASSIGN_OR_RETURN(const auto timeout, arguments.number_or("timeout-ms", -1));
  ASSIGN_OR_RETURN(const auto own, client_settings(arguments, streams.err));
  const std::string elsewhere = setting_of(own, "group.id");
  std::string group = arguments.value_or("group", elsewhere);
  if (!elsewhere.empty() && group != elsewhere) {
    return absl::InvalidArgumentError(absl::StrCat(
        "The group ids provided in different places (directly using '--group', via "
        "'--command-property', or via '--command-config') do not match. Detected group ids: '",
        group, "', '", elsewhere, "'"));
  }
  const bool named = !group.empty();
  if (named && arguments.has("partition")) {
    return absl::InvalidArgumentError("Options group and partition cannot be specified together.");
  }
  if (!named) group = absl::StrCat("console-consumer-", std::random_device{}() % 100000);
  Settings settings = {
      {"group.id", group},
      {"auto.offset.reset", arguments.has("from-beginning") ? "earliest" : "latest"},
      {"enable.auto.commit", named ? "true" : "false"},
      {"isolation.level", "read_uncommitted"},
      {"client.id", "console-consumer"},
  };
  settings.insert(settings.end(), own.begin(), own.end());
  if (const auto level = arguments.value("isolation-level"))
    settings.emplace_back("isolation.level", *level);
  leave_out_internal_topics(arguments, settings);
  const bool commits = setting_of(settings, "enable.auto.commit") == "true";
  const std::string reset = setting_of(settings, "auto.offset.reset");
  const bool from_beginning = reset == "earliest" || reset == "beginning" || reset == "smallest";
  watch_interrupts();
  ASSIGN_OR_RETURN(const StreamOptions stream, stream_of(arguments, std::move(settings)));
  auto opened = open_kafka(RD_KAFKA_CONSUMER, stream, {}, nullptr, nullptr);
  if (!opened.ok()) return absl::InvalidArgumentError(to_text(opened.problem()));
  rd_kafka_t* const handle = opened.value().get();
  absl::Status status = begin(handle, arguments);
  int64_t count = 0;
  if (status.ok()) {
    status = read_all(handle, formatter, arguments.has("skip-message-on-error"), at_most, timeout,
                      count, streams);
  }
  streams.out.flush();
  if (status.ok() && commits) commit_where_nothing_was_read(handle, from_beginning);
  rd_kafka_consumer_close(handle);
  streams.err << "Processed a total of " << count << " messages\n";
  return status;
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
  return exit_code(run_console_consumer(call, streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
