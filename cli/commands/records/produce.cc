// barnabas produce.

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <string>

#include "cli/commands/records/input_layout.h"
#include "cli/commands/records/producer_transaction.h"
#include "cli/commands/records/record_schemas.h"
#include "cli/commands/records/streams.h"
#include "cli/commands/table.h"
#include "cli/framework/interrupts.h"
#include "cli/output/duration.h"
#include "cli/output/json_text.h"
#include "cli/output/record_layout.h"
#include "client/kafka_client.h"

namespace barnabas::cli {
namespace {

using SteadyClock = std::chrono::steady_clock;
constexpr auto kProgressEvery = std::chrono::seconds(2);
constexpr std::chrono::milliseconds kFirstAnswer{10'000};  // for the topic, before any record

struct DeliveryCounts {
  uint64_t sent = 0;
  uint64_t acked = 0;
  uint64_t failed = 0;
  uint64_t bytes = 0;
  bool creates_topic = false;
  rd_kafka_resp_err_t first_error = RD_KAFKA_RESP_ERR_NO_ERROR;
};

void on_delivery(rd_kafka_t* /*handle*/, const rd_kafka_message_t* message, void* opaque) {
  auto& tally = *static_cast<DeliveryCounts*>(opaque);
  if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
    ++tally.acked;
    tally.bytes += message->len + message->key_len;
  } else if (tally.failed++ == 0) {
    tally.first_error = message->err;
  }
}

class Sender {
 public:
  Sender(rd_kafka_t* handle, const ProduceOptions& options, const RecordSchemas& schemas,
         DeliveryCounts& tally)
      : handle_(handle),
        options_(options),
        schemas_(schemas),
        tally_(tally),
        layout_(options.layout) {
    topic_ = rd_kafka_topic_new(handle, options.stream.topic.c_str(), nullptr);
  }
  ~Sender() { rd_kafka_topic_destroy(topic_); }
  Sender(const Sender&) = delete;
  Sender& operator=(const Sender&) = delete;

  // Waits while the local queue is full: the pipe that feeds us waits, too. A problem, without
  // `tried`, if the line does not fit the layout or a schema.
  Result<void> send(std::string_view line, uint64_t number) {
    const auto bad_line = [&](const std::string& why, const char* cause) {
      return Problem{ExitCode::kFailed, "", absl::StrCat("line ", number, why), cause,
                     absl::StrCat("the lines from ", number, " on again, corrected")};
    };
    std::optional<InputRecord> record = layout_.read(line);
    if (!record.has_value()) {
      return bad_line(" does not fit -f " + options_.layout,
                      "a separator is missing, or a numeric field is not a number");
    }
    if (options_.key_separator.has_value()) {
      const size_t at = record->value.find(*options_.key_separator);
      if (at != std::string::npos) {
        record->key = record->value.substr(0, at);
        record->value.erase(0, at + options_.key_separator->size());
      }
    }
    if (const absl::Status status = schemas_.encode(*record); !status.ok()) {
      return bad_line(absl::StrCat(": ", status.message()),
                      "each line must hold one JSON value of the schema");
    }
    if (record->partition < 0) record->partition = options_.stream.partition;
    record->headers.insert(record->headers.end(), options_.headers.begin(), options_.headers.end());
    ++tally_.sent;
    for (;;) {
      const rd_kafka_resp_err_t error = hand_over(*record);
      if (error == RD_KAFKA_RESP_ERR_NO_ERROR) break;
      if (error != RD_KAFKA_RESP_ERR__QUEUE_FULL) {
        if (tally_.failed++ == 0) tally_.first_error = error;
        return {};
      }
      rd_kafka_poll(handle_, 100);
    }
    if (tally_.sent % 256 == 0) rd_kafka_poll(handle_, 0);
    return {};
  }

 private:
  rd_kafka_resp_err_t hand_over(const InputRecord& record) {
    const char* key = record.key.has_value() ? record.key->data() : nullptr;
    const size_t key_size = record.key.has_value() ? record.key->size() : 0;
    if (record.headers.empty() && record.timestamp_ms < 0) {
      return rd_kafka_produce(topic_, record.partition, RD_KAFKA_MSG_F_COPY,
                              const_cast<char*>(record.value.data()), record.value.size(), key,
                              key_size, nullptr) == 0
                 ? RD_KAFKA_RESP_ERR_NO_ERROR
                 : rd_kafka_last_error();
    }
    rd_kafka_headers_t* headers = rd_kafka_headers_new(record.headers.size());
    for (const auto& [name, value] : record.headers) {
      rd_kafka_header_add(headers, name.data(), static_cast<ssize_t>(name.size()), value.data(),
                          static_cast<ssize_t>(value.size()));
    }
    const rd_kafka_resp_err_t error = rd_kafka_producev(
        handle_, RD_KAFKA_V_RKT(topic_), RD_KAFKA_V_PARTITION(record.partition),
        RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY),
        RD_KAFKA_V_VALUE(const_cast<char*>(record.value.data()), record.value.size()),
        RD_KAFKA_V_KEY(key, key_size),
        RD_KAFKA_V_TIMESTAMP(record.timestamp_ms < 0 ? 0 : record.timestamp_ms),
        RD_KAFKA_V_HEADERS(headers), RD_KAFKA_V_END);
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) rd_kafka_headers_destroy(headers);
    return error;
  }

  rd_kafka_t* handle_;
  const ProduceOptions& options_;
  const RecordSchemas& schemas_;
  DeliveryCounts& tally_;
  InputLayout layout_;
  rd_kafka_topic_t* topic_;
};

// Holds records back, so that no more of them pass in a second than were asked for.
class Pace {
 public:
  explicit Pace(double per_second) : interval_(1 / per_second) {}

  // Until the next record is due. Callbacks of `handle` are served in the meantime.
  void wait(rd_kafka_t* handle) {
    // Waits are a little too long each; what was missed a moment ago is made up for.
    due_ = std::max(due_, SteadyClock::now() - std::chrono::milliseconds(100)) +
           std::chrono::duration_cast<SteadyClock::duration>(interval_);
    while (!interrupted()) {
      const auto left =
          std::chrono::duration_cast<std::chrono::milliseconds>(due_ - SteadyClock::now());
      if (left.count() <= 0) return;
      rd_kafka_poll(handle, static_cast<int>(std::min<int64_t>(left.count(), 100)));
    }
  }

 private:
  std::chrono::duration<double> interval_;
  SteadyClock::time_point due_;
};

std::string summary(const DeliveryCounts& tally, double seconds, const Output& output,
                    const std::string& topic,
                    const std::optional<ProducerTransaction>& transaction) {
  const std::string outcome = transaction.has_value() ? transaction->outcome() : "";
  if (output.data()) {
    Json json{{"topic", topic},       {"sent", tally.sent},
              {"acked", tally.acked}, {"failed", tally.failed},
              {"bytes", tally.bytes}, {"seconds", client::verbatim_json(absl::StrCat(seconds))}};
    if (tally.creates_topic) json["created_topic"] = true;
    if (!outcome.empty()) json["transaction"] = outcome;
    return json_text(json);
  }
  std::string out = absl::StrCat(
      "acknowledged ", tally.acked, " of ", tally.sent, " records (", size_text(tally.bytes),
      ") in ", text_of(std::chrono::milliseconds(static_cast<int64_t>(seconds * 1000))));
  if (tally.failed > 0) absl::StrAppend(&out, ", ", tally.failed, " failed");
  if (!outcome.empty()) absl::StrAppend(&out, "; transaction ", outcome);
  return out;
}

// Why the input could not be read to its end.
Result<void> check_input(const std::istream& in, const LineReader& reader, uint64_t lines,
                         const std::string& tried) {
  if (in.bad()) {
    return Problem{ExitCode::kFailed, tried,
                   absl::StrCat("stdin could not be read after line ", lines),
                   "it is a directory, or its device is failing",
                   "send the remaining lines again, from a readable file"};
  }
  if (reader.status().ok()) return {};
  return Problem{ExitCode::kFailed, tried, std::string(reader.status().message()),
                 "the file is cut off, or it is binary data",
                 "save it as UTF-8, or send its exact bytes with -f %v"};
}

// The mirror that copies into `topic`. Empty if there is none, or the controller does not say.
std::string mirror_of_topic(AdminClient& client, const std::string& topic) {
  proto::AdminRequest request;
  request.mutable_describe_topics()->add_names(topic);
  const auto answer = client.call(std::move(request), "describe " + topic, Milliseconds(2000));
  if (!answer || answer.value().describe_topics().topics().empty()) return "";
  return answer.value().describe_topics().topics(0).mirror();
}

Problem read_only_problem(Problem problem, const std::string& mirror) {
  if (mirror.empty()) {
    problem.cause = "a mirror copies into the topic, or another rule of the cluster forbids writes";
    problem.next = "barnabas mirror status";
    return problem;
  }
  absl::StrAppend(&problem.came_back, ": the topic is read-only while the mirror '", mirror,
                  "' copies into it");
  problem.cause = "a mirrored topic takes writes only after its promotion";
  problem.next = "produce to the source, or: barnabas mirror promote " + mirror;
  return problem;
}

// librdkafka drops the message in which the broker names the record and the reason.
Problem delivery_problem(AdminClient& client, rd_kafka_resp_err_t error, const std::string& tried,
                         const client::StreamOptions& stream) {
  Problem problem = kafka_problem(error, tried, stream);
  if (error == RD_KAFKA_RESP_ERR_POLICY_VIOLATION) {
    return read_only_problem(std::move(problem), mirror_of_topic(client, stream.topic));
  }
  if (error != RD_KAFKA_RESP_ERR_INVALID_RECORD) return problem;
  problem.cause =
      "the topic validates schemas, and a record has no schema id of the topic's subject or does "
      "not match its schema; or the topic is compacted, and a record has no key";
  problem.next =
      absl::StrCat("barnabas topic describe ", stream.topic, "   shows its rules; --schema ",
                   stream.topic, "-value   encodes JSON and names any bad field");
  return problem;
}

// Commits only if the whole input was read and acknowledged.
Result<void> end_transaction(ProducerTransaction& transaction, Result<void> result,
                             const std::string& tried) {
  if (result && !interrupted()) return transaction.commit();
  transaction.abort();
  if (result) {
    result = Problem{ExitCode::kFailed, tried, "interrupted before the end of the input",
                     "a transaction commits at the end of its input (Ctrl-D)", ""};
  }
  if (result.error().error_code == ErrorCode::kNone && result.error().registry_code == 0)
    result.error().next = "no record was committed; send the whole input again";
  return result;
}

}  // namespace

int produce(AdminClient& client, std::istream& in, const Output& output,
            const ProduceOptions& options, const RecordSchemas& schemas,
            std::chrono::milliseconds timeout) {
  watch_interrupts();
  const std::string tried = absl::StrCat("produce to ", options.stream.topic);
  client::Properties properties = {{"delivery.timeout.ms", std::to_string(timeout.count())}};
  if (options.transactional_id.has_value()) {
    properties = ProducerTransaction::properties(*options.transactional_id, timeout);
  }
  properties.insert(properties.end(), {{"acks", options.acks}, {"linger.ms", "5"}});
  if (options.acks == "all" || options.acks == "-1") {
    properties.emplace_back("enable.idempotence", "true");
  }
  if (!options.codec.empty()) properties.emplace_back("compression.codec", options.codec);
  DeliveryCounts tally;
  tally.creates_topic = client::is_unknown_topic(options.stream);
  ASSIGN_OR_FAIL(
      output, auto opened,
      client::open_kafka(RD_KAFKA_PRODUCER, options.stream, properties, &tally, on_delivery));
  rd_kafka_t* handle = opened.get();
  const auto partitions =
      partitions_of(handle, options.stream, std::min(timeout, kFirstAnswer), tried, interrupted);
  // The new topic may lack the chosen partition.
  if (tally.creates_topic &&
      (partitions.has_value() || (partitions.error().exit == ExitCode::kNotFound &&
                                  !client::is_unknown_topic(options.stream)))) {
    note_created_topic(output, options.stream.topic);
  }
  if (!partitions) return output.fail(partitions.error());
  std::optional<ProducerTransaction> transaction;
  if (options.transactional_id.has_value()) {
    transaction.emplace(handle, options.stream, *options.transactional_id, timeout);
    TRY_OR_FAIL(output, transaction->begin());
  }

  const auto start = SteadyClock::now();
  auto next_word = start + kProgressEvery;
  const bool is_text = options.layout.empty() || schemas.has_value_schema();
  LineReader reader(in, is_text ? LineReader::Mode::kText : LineReader::Mode::kExact);
  uint64_t lines = 0;
  int64_t blank_lines = 0;
  Result<void> result;
  {
    Sender sender(handle, options, schemas, tally);
    std::optional<Pace> pace;
    if (options.rate.has_value()) pace.emplace(*options.rate);
    for (std::string line; next_line(handle, reader, line);) {
      ++lines;
      if (schemas.has_value_schema() && absl::StripAsciiWhitespace(line).empty()) {
        ++blank_lines;
        continue;
      }
      if (pace.has_value()) pace->wait(handle);
      result = sender.send(line, lines);
      if (!result) {
        result.error().tried = tried;
        break;
      }
      if (transaction.has_value() && tally.failed > 0) break;
      if (tally.sent % 256 == 0 && SteadyClock::now() >= next_word) {
        next_word += kProgressEvery;
        output.note(absl::StrCat(tally.acked, " of ", tally.sent, " records acknowledged"));
      }
    }
    while (rd_kafka_flush(handle, 1000) == RD_KAFKA_RESP_ERR__TIMED_OUT) {
      if (SteadyClock::now() < next_word) continue;
      next_word += kProgressEvery;
      output.note(absl::StrCat(tally.acked, " of ", tally.sent, " records acknowledged"));
    }
  }
  if (blank_lines > 0 && !output.data()) {
    output.note("skipped " + counted(blank_lines, "blank line", "blank lines"));
  }
  if (result) result = check_input(in, reader, lines, tried);
  if (result && tally.acked != tally.sent) {
    result = delivery_problem(client, cause_of(handle, tally.first_error), tried, options.stream);
  }
  if (transaction.has_value()) {
    result = end_transaction(*transaction, std::move(result), tried);
  } else if (!result && tally.acked > 0) {
    result.error().exit = ExitCode::kPartial;
  }
  const double seconds = std::chrono::duration<double>(SteadyClock::now() - start).count();
  const std::string text = summary(tally, seconds, output, options.stream.topic, transaction);
  if (output.data()) {
    output.print_data(text);
  } else {
    output.note(text);
  }
  TRY_OR_FAIL(output, result);
  return 0;
}

void define_produce(Command& command) {
  auto& options = command.store<ProduceOptions>();
  auto& separator = command.store<std::string>();
  command.default_timeout = std::chrono::minutes(2);  // records may wait for a failover
  stream_options(command, options.stream);
  command.option("-k,--key-separator", separator,
                 "Separator between key and value, such as : or '\\t'");
  command.option(
      "-f,--layout", options.layout,
      "Input line format, such as '%k\\t%v': %k key %v value %h headers %p partition %T timestamp");
  command.pairs("-H,--header", "--header", options.headers,
                "Header for every record, as key=value; repeatable");
  command.option("-z,--compression", options.codec, "Compression codec")
      .one_of({"none", "gzip", "snappy", "lz4", "zstd"});
  command.option("--acks", options.acks, "Required acknowledgements (default: all)")
      .one_of({"all", "-1", "1", "0"});
  command.option("--rate", options.rate, "Maximum records per second").range(0.001, 1e9);
  command.option("--txn", options.transactional_id,
                 "Transactional ID: commit all records or none, within --timeout");
  auto& schemas = command.store<RecordSchemas>();
  schemas.declare(command);
  command.validate([&](const Input&) -> Result<void> {
    if (options.transactional_id == "") {
      return usage_problem("--txn is empty", "a transaction needs an id", "--txn loader");
    }
    if (options.transactional_id.has_value() && (options.acks == "0" || options.acks == "1")) {
      return usage_problem(absl::StrCat("--txn together with --acks ", options.acks),
                           "transactions need acks=all", "repeat the command without --acks");
    }
    if (!separator.empty()) options.key_separator = unescaped(separator);
    if (const std::string mistake = check_input_layout(options.layout); !mistake.empty()) {
      return usage_problem(
          absl::StrCat("-f ", options.layout, ": ", mistake),
          "a layout names each field at most once, with separators between the fields",
          "-f '%k\\t%v'");
    }
    if (!options.layout.empty() && options.key_separator.has_value()) {
      return usage_problem("-f together with -k", "the layout already defines the key",
                           "use only one of them");
    }
    if (schemas.has_key_schema() && options.layout.empty() && separator.empty()) {
      return usage_problem("--key-schema needs -k or -f", "a line has no key without them",
                           "-k '\\t'");
    }
    return {};
  });
  command.run = [&](const Context& context) {
    TRY_OR_FAIL(context.output, find_bootstrap(context.client, options.stream));
    TRY_OR_FAIL(context.output, schemas.load(context));
    return produce(context.client, std::cin, context.output, options, schemas,
                   context.common.timeout);
  };
}

}  // namespace barnabas::cli
