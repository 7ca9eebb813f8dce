// kafka-console-producer: lines of stdin become records.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <librdkafka/rdkafka.h>
#include <unistd.h>

#include <memory>

#include "cli/framework/interrupts.h"
#include "cli/kafka_tools/console/console_client.h"
#include "cli/output/output.h"
#include "client/kafka_client.h"
#include "common/status.h"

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
      {"max-block-ms", Takes::kValue, "Ignored; accepted for compatibility"},
      {"max-memory-bytes", Takes::kValue, "Ignored; accepted for compatibility"},
      {"socket-buffer-size", Takes::kValue, "Ignored; accepted for compatibility"},
  });
}

struct Reader {
  bool parse_key = false, parse_headers = false, ignore_error = false;
  std::string key_separator = "\t", header_delimiter = "\t", header_separator = ",",
              header_key_separator = ":";
  std::optional<std::string> null_marker;
};

struct Line {
  std::optional<std::string> key, value;
  std::vector<std::pair<std::string, std::optional<std::string>>> headers;
};

Reader make_reader(const std::map<std::string, std::string>& properties) {
  Reader out;
  const auto text = [&](const char* key, std::string& into) {
    if (const auto found = properties.find(key); found != properties.end()) {
      into = unescaped(found->second);
    }
  };
  const auto flag = [&](const char* key) {
    const auto found = properties.find(key);
    return found != properties.end() && is_true(found->second);
  };
  out.parse_key = flag("parse.key");
  out.parse_headers = flag("parse.headers");
  out.ignore_error = flag("ignore.error");
  text("key.separator", out.key_separator);
  text("headers.delimiter", out.header_delimiter);
  text("headers.separator", out.header_separator);
  text("headers.key.separator", out.header_key_separator);
  if (properties.count("null.marker") != 0) text("null.marker", out.null_marker.emplace());
  return out;
}

// Takes what stands before `separator` off the front; nullopt: it is not there.
std::optional<std::string> take(std::string& rest, const std::string& separator) {
  const size_t at = rest.find(separator);
  if (at == std::string::npos) return std::nullopt;
  std::string out = rest.substr(0, at);
  rest.erase(0, at + separator.size());
  return out;
}

absl::StatusOr<Line> parse(const Reader& reader, const std::string& text, int number) {
  const auto missing = [&](const char* what) {
    return absl::InvalidArgumentError(absl::StrCat("org.apache.kafka.common.KafkaException: No ",
                                                   what, " separator found on line number ", number,
                                                   ": '", text, "'"));
  };
  Line out;
  std::string rest = text;
  if (reader.parse_headers) {
    auto headers = take(rest, reader.header_delimiter);
    if (!headers.has_value() && !reader.ignore_error) return missing("header");
    if (headers == reader.null_marker) headers.reset();
    for (const absl::string_view word :
         absl::StrSplit(headers.value_or(""), reader.header_separator, absl::SkipEmpty())) {
      std::string value(word);
      const auto key = take(value, reader.header_key_separator);
      if (!key.has_value() && !reader.ignore_error) return missing("header key");
      const bool is_null = !key.has_value() || value == reader.null_marker;
      out.headers.emplace_back(key.value_or(value),
                               is_null ? std::nullopt : std::optional<std::string>(value));
    }
  }
  if (reader.parse_key) {
    out.key = take(rest, reader.key_separator);
    if (!out.key.has_value() && !reader.ignore_error) return missing("key");
  }
  if (reader.null_marker.has_value() && out.key == reader.null_marker) out.key.reset();
  if (reader.null_marker != rest) out.value = std::move(rest);
  return out;
}

// Counts what was not taken, and says it of each record, as Kafka's tool does.
struct Refusals {
  std::ostream& err;
  const std::string& topic;
  int count = 0;

  void add(rd_kafka_resp_err_t error, const std::string& key, const std::string& value) {
    ++count;
    err << "Error when sending message to topic " << topic << " with key: " << key
        << ", value: " << value << " with error: " << rd_kafka_err2name(error) << ": "
        << rd_kafka_err2str(error) << std::endl;
  }
};

std::string shown(const void* data, size_t size) {
  return data == nullptr ? "null" : absl::StrCat(size, " bytes");
}

void delivered(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
  if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) return;
  static_cast<Refusals*>(opaque)->add(message->err, shown(message->key, message->key_len),
                                      shown(message->payload, message->len));
}

// Waits while the local queue is full.
rd_kafka_resp_err_t hand_over(rd_kafka_t* handle, const std::string& topic, const Line& line) {
  rd_kafka_headers_t* headers = nullptr;
  if (!line.headers.empty()) {
    headers = rd_kafka_headers_new(line.headers.size());
    for (const auto& [name, value] : line.headers) {
      rd_kafka_header_add(headers, name.data(), static_cast<ssize_t>(name.size()),
                          value.has_value() ? value->data() : nullptr,
                          value.has_value() ? static_cast<ssize_t>(value->size()) : 0);
    }
  }
  const auto data = [](const std::optional<std::string>& bytes) {
    return bytes.has_value() ? const_cast<char*>(bytes->data()) : nullptr;
  };
  const auto size = [](const auto& bytes) { return bytes.has_value() ? bytes->size() : 0; };
  for (;;) {
    const rd_kafka_resp_err_t code = rd_kafka_producev(
        handle, RD_KAFKA_V_TOPIC(topic.c_str()), RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY),
        RD_KAFKA_V_VALUE(data(line.value), size(line.value)),
        RD_KAFKA_V_KEY(data(line.key), size(line.key)), RD_KAFKA_V_HEADERS(headers),
        RD_KAFKA_V_END);
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR) return code;
    if (code != RD_KAFKA_RESP_ERR__QUEUE_FULL) {
      if (headers != nullptr) rd_kafka_headers_destroy(headers);
      return code;
    }
    rd_kafka_poll(handle, 100);
  }
}

// What was typed as a flag counts before what stands in a file or in --command-property.
absl::StatusOr<Settings> settings_of(const Arguments& arguments, std::ostream& err) {
  auto own = client_settings(arguments, err);
  if (!own.ok()) return own;
  Settings out = *std::move(own);
  std::erase_if(out, [](const auto& setting) { return setting.first == kExcludeInternalTopics; });
  const auto pass = [&](const char* flag, const char* key) {
    if (const auto value = arguments.value(flag)) out.emplace_back(key, *value);
  };
  if (arguments.has("compression-codec")) {
    out.emplace_back("compression.codec", arguments.value_or("compression-codec", "gzip"));
  }
  pass("request-required-acks", "acks");
  pass("timeout", "linger.ms");
  pass("request-timeout-ms", "request.timeout.ms");
  pass("batch-size", "batch.size");
  pass("message-send-max-retries", "retries");
  pass("retry-backoff-ms", "retry.backoff.ms");
  pass("metadata-expiry-ms", "metadata.max.age.ms");
  if (!rules_out_idempotence(out)) out.emplace(out.begin(), "enable.idempotence", "true");
  return out;
}

absl::Status run_console_producer(const Arguments& arguments, Streams streams) {
  const auto properties = properties_of(arguments, "reader-property", "reader-config");
  if (!properties.ok()) return properties.status();
  const Reader reader = make_reader(*properties);
  ASSIGN_OR_RETURN(auto settings, settings_of(arguments, streams.err));
  ASSIGN_OR_RETURN(const StreamOptions stream, stream_of(arguments, std::move(settings)));
  Refusals refusals{streams.err, stream.topic};
  watch_interrupts();
  auto opened = open_kafka(RD_KAFKA_PRODUCER, stream, {}, &refusals, delivered);
  if (!opened.ok()) return absl::InvalidArgumentError(to_text(opened.problem()));
  rd_kafka_t* const handle = opened.value().get();
  const bool prompt = ::isatty(STDIN_FILENO) == 1;
  const bool sync = arguments.has("sync");
  absl::Status status;
  LineReader lines(streams.in, LineReader::Mode::kText);
  std::string text;
  // A record that is refused does not keep the next ones from being sent, except with --sync.
  for (int number = 1; status.ok() && (!sync || refusals.count == 0); ++number) {
    if (prompt) streams.out << '>' << std::flush;
    if (!next_line(handle, lines, text)) break;
    const auto line = parse(reader, text, number);
    if (!line.ok()) {
      status = line.status();
      break;
    }
    const rd_kafka_resp_err_t error = hand_over(handle, stream.topic, *line);
    if (error == RD_KAFKA_RESP_ERR__FATAL) {
      status = absl::UnavailableError(rd_kafka_err2str(error));
    } else if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
      refusals.add(
          error, line->key.has_value() ? shown(line->key->data(), line->key->size()) : "null",
          line->value.has_value() ? shown(line->value->data(), line->value->size()) : "null");
    }
    rd_kafka_poll(handle, 0);
    if (sync) rd_kafka_flush(handle, -1);
  }
  // Not longer than a record may take (delivery.timeout.ms); then its callback has come.
  rd_kafka_flush(handle, -1);
  if (status.ok() && streams.in.bad())
    status = absl::DataLossError("stdin could not be read to its end");
  status.Update(lines.status());
  if (status.ok() && refusals.count > 0) {
    status = absl::UnavailableError(
        absl::StrCat(counted(refusals.count, "record was", "records were"), " not sent"));
  }
  return status;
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
  return exit_code(run_console_producer(call, streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
