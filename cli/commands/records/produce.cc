// barnabas produce.

#include <absl/strings/str_cat.h>
#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <string>

#include "cli/commands/records/input_layout.h"
#include "cli/commands/records/streams.h"
#include "cli/commands/table.h"
#include "cli/framework/interrupts.h"
#include "cli/output/duration.h"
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
                    const std::string& topic) {
  if (output.data()) {
    return absl::StrCat("{\"topic\":\"", topic, "\",\"sent\":", tally.sent,
                        ",\"acked\":", tally.acked, ",\"failed\":", tally.failed,
                        ",\"bytes\":", tally.bytes, ",\"seconds\":", seconds, "}");
  }
  std::string out = absl::StrCat(
      "acknowledged ", tally.acked, " of ", tally.sent, " records (", size_text(tally.bytes),
      ") in ", text_of(std::chrono::milliseconds(static_cast<int64_t>(seconds * 1000))));
  if (tally.failed > 0) absl::StrAppend(&out, ", ", tally.failed, " failed");
  return out;
}

}  // namespace

int produce(std::istream& in, const Output& output, const ProduceOptions& options,
            std::chrono::milliseconds timeout) {
  watch_interrupts();
  const std::string tried = absl::StrCat("produce to ", options.stream.topic);
  client::Properties properties = {{"acks", options.acks},
                                   {"linger.ms", "5"},
                                   {"delivery.timeout.ms", std::to_string(timeout.count())}};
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
  const double seconds = std::chrono::duration<double>(SteadyClock::now() - start).count();
  if (output.data()) {
    output.print_data(summary(tally, seconds, output, options.stream.topic));
  } else {
    output.note(summary(tally, seconds, output, options.stream.topic));
  }
  if (misfit > 0) {
    return output.fail({tally.acked > 0 ? ExitCode::kPartial : ExitCode::kFailed, tried,
                        absl::StrCat("line ", misfit, " does not fit -f ", options.layout),
                        "what parts the fields is not there, or a number is none",
                        absl::StrCat("the lines from ", misfit, " on once more, mended")});
  }
  if (in.bad()) {
    return output.fail({tally.acked > 0 ? ExitCode::kPartial : ExitCode::kFailed, tried,
                        absl::StrCat("stdin could not be read behind line ", lines),
                        "it is a directory, or what it lies on fails",
                        "the lines behind that once more, from a file that can be read"});
  }
  if (!reader.status().ok()) {
    return output.fail({tally.acked > 0 ? ExitCode::kPartial : ExitCode::kFailed, tried,
                        std::string(reader.status().message()),
                        "the file is cut off, or it is binary data",
                        "save it as UTF-8, or send its exact bytes with -f %v"});
  }
  if (tally.acked == tally.sent) return 0;
  Problem problem = kafka_problem(tally.first_error, tried, options.stream);
  if (tally.acked > 0) problem.exit = ExitCode::kPartial;
  return output.fail(problem);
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
  command.validate([&](const Input&) -> std::optional<Problem> {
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
