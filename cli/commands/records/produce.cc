// barnabas produce.

#include <absl/strings/str_cat.h>
#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <string>

#include "cli/commands/records/input_layout.h"
#include "cli/commands/records/producer_transaction.h"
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

struct Tally {
  uint64_t sent = 0;
  uint64_t acked = 0;
  uint64_t failed = 0;
  uint64_t bytes = 0;
  rd_kafka_resp_err_t first_error = RD_KAFKA_RESP_ERR_NO_ERROR;
};

void on_delivery(rd_kafka_t* /*handle*/, const rd_kafka_message_t* message, void* opaque) {
  auto& tally = *static_cast<Tally*>(opaque);
  if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
    ++tally.acked;
    tally.bytes += message->len + message->key_len;
  } else if (tally.failed++ == 0) {
    tally.first_error = message->err;
  }
}

class Sender {
 public:
  Sender(rd_kafka_t* handle, const ProduceOptions& options, Tally& tally)
      : handle_(handle), options_(options), tally_(tally), layout_(options.layout) {
    topic_ = rd_kafka_topic_new(handle, options.stream.topic.c_str(), nullptr);
  }
  ~Sender() { rd_kafka_topic_destroy(topic_); }
  Sender(const Sender&) = delete;
  Sender& operator=(const Sender&) = delete;

  // Waits while the local queue is full: the pipe that feeds us waits, too. False: the line does
  // not fit the layout.
  bool send(std::string_view line) {
    std::optional<InputRecord> record = layout_.read(line);
    if (!record.has_value()) return false;
    if (options_.key_separator.has_value()) {
      const size_t at = record->value.find(*options_.key_separator);
      if (at != std::string::npos) {
        record->key = record->value.substr(0, at);
        record->value.erase(0, at + options_.key_separator->size());
      }
    }
    if (record->partition < 0) record->partition = options_.stream.partition;
    record->headers.insert(record->headers.end(), options_.headers.begin(), options_.headers.end());
    ++tally_.sent;
    for (;;) {
      const rd_kafka_resp_err_t error = hand_over(*record);
      if (error == RD_KAFKA_RESP_ERR_NO_ERROR) break;
      if (error != RD_KAFKA_RESP_ERR__QUEUE_FULL) {
        if (tally_.failed++ == 0) tally_.first_error = error;
        return true;
      }
      rd_kafka_poll(handle_, 100);
    }
    if (tally_.sent % 256 == 0) rd_kafka_poll(handle_, 0);
    return true;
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
  Tally& tally_;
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

std::string summary(const Tally& tally, double seconds, const Output& output,
                    const std::string& topic,
                    const std::optional<ProducerTransaction>& transaction) {
  const std::string outcome = transaction.has_value() ? transaction->outcome() : "";
  if (output.data()) {
    Json json{{"topic", topic},       {"sent", tally.sent},
              {"acked", tally.acked}, {"failed", tally.failed},
              {"bytes", tally.bytes}, {"seconds", client::verbatim_json(absl::StrCat(seconds))}};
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

// Why the input was not read to its end. `misfit` is the line that does not fit the layout, or 0.
std::optional<Problem> input_problem(const std::istream& in, const LineReader& reader,
                                     const ProduceOptions& options, uint64_t lines, uint64_t misfit,
                                     const std::string& tried) {
  if (misfit > 0) {
    return Problem{ExitCode::kFailed, tried,
                   absl::StrCat("line ", misfit, " does not fit -f ", options.layout),
                   "what parts the fields is not there, or a number is none",
                   absl::StrCat("the lines from ", misfit, " on once more, mended")};
  }
  if (in.bad()) {
    return Problem{ExitCode::kFailed, tried,
                   absl::StrCat("stdin could not be read behind line ", lines),
                   "it is a directory, or what it lies on fails",
                   "the lines behind that once more, from a file that can be read"};
  }
  if (reader.status().ok()) return std::nullopt;
  return Problem{ExitCode::kFailed, tried, std::string(reader.status().message()),
                 "the file is cut off, or it is binary data",
                 "save it as UTF-8, or send its exact bytes with -f %v"};
}

// Commits only if the whole input was read and acknowledged.
std::optional<Problem> end_transaction(ProducerTransaction& transaction,
                                       std::optional<Problem> problem, const std::string& tried) {
  if (!problem.has_value() && !interrupted()) return transaction.commit();
  transaction.abort();
  if (!problem.has_value()) {
    problem = {ExitCode::kFailed, tried, "interrupted before the end of the input",
               "a transaction commits at the end of its input (Ctrl-D)", ""};
  }
  if (problem->error_code == 0)
    problem->next = "no record was committed; send the whole input again";
  return problem;
}

}  // namespace

int produce(std::istream& in, const Output& output, const ProduceOptions& options,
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
  Tally tally;
  auto opened =
      client::open_kafka(RD_KAFKA_PRODUCER, options.stream, properties, &tally, on_delivery);
  if (!opened.ok()) return output.fail(opened.problem());
  rd_kafka_t* handle = opened.value().get();
  const auto partitions =
      partitions_of(handle, options.stream, std::min(timeout, kFirstAnswer), tried, interrupted);
  if (!partitions.ok()) return output.fail(partitions.problem());
  std::optional<ProducerTransaction> transaction;
  if (options.transactional_id.has_value()) {
    transaction.emplace(handle, options.stream, *options.transactional_id, timeout);
    if (const auto problem = transaction->begin()) return output.fail(*problem);
  }

  const auto start = SteadyClock::now();
  auto next_word = start + kProgressEvery;
  LineReader reader(in,
                    options.layout.empty() ? LineReader::Mode::kText : LineReader::Mode::kExact);
  uint64_t lines = 0;
  uint64_t misfit = 0;  // the line that is none of ours
  {
    Sender sender(handle, options, tally);
    std::optional<Pace> pace;
    if (options.rate.has_value()) pace.emplace(*options.rate);
    for (std::string line; next_line(handle, reader, line);) {
      ++lines;
      if (pace.has_value()) pace->wait(handle);
      if (!sender.send(line)) {
        misfit = lines;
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
  std::optional<Problem> problem = input_problem(in, reader, options, lines, misfit, tried);
  if (!problem.has_value() && tally.acked != tally.sent) {
    problem = kafka_problem(cause_of(handle, tally.first_error), tried, options.stream);
  }
  if (transaction.has_value()) {
    problem = end_transaction(*transaction, std::move(problem), tried);
  } else if (problem.has_value() && tally.acked > 0) {
    problem->exit = ExitCode::kPartial;
  }
  const double seconds = std::chrono::duration<double>(SteadyClock::now() - start).count();
  const std::string text = summary(tally, seconds, output, options.stream.topic, transaction);
  if (output.data()) {
    output.print_data(text);
  } else {
    output.note(text);
  }
  return problem.has_value() ? output.fail(*problem) : 0;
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
  command.validate([&](const Input&) -> std::optional<Problem> {
    if (options.transactional_id == "") {
      return usage_problem("--txn is empty", "a transaction needs an id", "--txn loader");
    }
    if (options.transactional_id.has_value() && (options.acks == "0" || options.acks == "1")) {
      return usage_problem(absl::StrCat("--txn together with --acks ", options.acks),
                           "transactions need acks=all", "the same without --acks");
    }
    if (!separator.empty()) options.key_separator = unescaped(separator);
    if (const std::string mistake = check_input_layout(options.layout); !mistake.empty()) {
      return usage_problem(absl::StrCat("-f ", options.layout, ": ", mistake),
                           "a line is parted into fields, each there once, by what is between them",
                           "-f '%k\\t%v'");
    }
    if (!options.layout.empty() && options.key_separator.has_value()) {
      return usage_problem("-f together with -k", "a layout says where the key is already",
                           "one of the two");
    }
    return std::nullopt;
  });
  command.run = [&](const Context& context) {
    if (const auto problem = find_bootstrap(context.client, options.stream)) {
      return context.output.fail(*problem);
    }
    return produce(std::cin, context.output, options, context.common.timeout);
  };
}

}  // namespace barnabas::cli
