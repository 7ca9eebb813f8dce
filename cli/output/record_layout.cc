#include "cli/output/record_layout.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <absl/time/time.h>
#include <unistd.h>

#include "client/share/share_consumer.h"
#include "client/text/json.h"
#include "common/escape.h"
#include "common/utf8.h"

namespace barnabas::cli {
namespace {

constexpr std::string_view kFields = "tpokvhTdKV%";

// "name=value,name=value"
std::string headers_text(const RecordView& record) {
  std::string out;
  for (const auto& [name, value] : record.headers) {
    if (!out.empty()) out += ',';
    out += name;
    out += '=';
    out += value.value_or("");
  }
  return out;
}

std::string field(char name, const RecordView& record) {
  switch (name) {
    case 't':
      return std::string(record.topic);
    case 'p':
      return std::to_string(record.partition);
    case 'o':
      return std::to_string(record.offset);
    case 'k':
      return std::string(record.key.value_or(""));
    case 'v':
      return std::string(record.value.value_or(""));
    case 'h':
      return headers_text(record);
    case 'T':
      return std::to_string(record.timestamp_ms);
    case 'd':
      return date_text(record.timestamp_ms);
    case 'K':
      return record.key ? std::to_string(record.key->size()) : "-1";
    case 'V':
      return record.value ? std::to_string(record.value->size()) : "-1";
    default:
      return "%";
  }
}

std::optional<std::string_view> bytes_of(const void* data, size_t size) {
  if (data == nullptr) return std::nullopt;
  return std::string_view(static_cast<const char*>(data), size);
}

}  // namespace

RecordView record_view(std::string_view topic, const rd_kafka_message_t& message,
                       bool with_headers) {
  rd_kafka_timestamp_type_t type = RD_KAFKA_TIMESTAMP_NOT_AVAILABLE;
  RecordView view{topic,
                  message.partition,
                  message.offset,
                  rd_kafka_message_timestamp(&message, &type),
                  bytes_of(message.key, message.key_len),
                  bytes_of(message.payload, message.len)};
  view.log_append_time = type == RD_KAFKA_TIMESTAMP_LOG_APPEND_TIME;
  rd_kafka_headers_t* headers = nullptr;
  if (!with_headers || rd_kafka_message_headers(&message, &headers) != RD_KAFKA_RESP_ERR_NO_ERROR) {
    return view;
  }
  const char* name = nullptr;
  const void* value = nullptr;
  size_t size = 0;
  for (size_t i = 0;
       rd_kafka_header_get_all(headers, i, &name, &value, &size) == RD_KAFKA_RESP_ERR_NO_ERROR;
       ++i) {
    view.headers.emplace_back(name, bytes_of(value, size));
  }
  return view;
}

RecordView record_view(const client::ShareRecord& delivered) {
  const auto& [topic, partition] = delivered.partition;
  const client::StoredRecord& record = delivered.record;
  RecordView view{topic, partition, record.offset, record.timestamp_ms, record.key, record.value};
  for (const auto& [key, value] : record.headers) view.headers.emplace_back(key, value);
  view.log_append_time = record.log_append_time;
  view.delivery_count = delivered.delivery_count;
  return view;
}

std::optional<char> unescaped(char c) {
  switch (c) {
    case 'n':
      return '\n';
    case 't':
      return '\t';
    case 'r':
      return '\r';
    case '0':
      return '\0';
    case '\\':
      return '\\';
    default:
      return std::nullopt;
  }
}

std::string unescaped(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const auto sign =
        text[i] == '\\' && i + 1 < text.size() ? unescaped(text[i + 1]) : std::nullopt;
    out += sign.value_or(text[i]);
    if (sign.has_value()) ++i;
  }
  return out;
}

std::string date_text(int64_t ms) {
  if (ms < 0) return "-";
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(ms), absl::UTCTimeZone());
}

std::string check_layout(std::string_view layout) {
  for (size_t i = 0; i < layout.size(); ++i) {
    if (layout[i] != '%' && layout[i] != '\\') continue;
    const char kind = layout[i];
    if (++i == layout.size())
      return absl::StrCat("it ends in the middle of a ", std::string(1, kind));
    if (kind == '%' && kFields.find(layout[i]) == std::string_view::npos) {
      return absl::StrCat(
          "%", std::string(1, layout[i]),
          " is not a field; %t topic, %p partition, %o offset, %k key, %v value, %h headers, %T "
          "time in ms, %d date, %K and %V sizes of key and value, %% a percent sign");
    }
    if (kind == '\\' && !unescaped(layout[i]).has_value()) {
      return absl::StrCat("\\", std::string(1, layout[i]),
                          " is not a valid escape; \\n \\t \\r \\0 \\\\ are");
    }
  }
  return "";
}

std::string laid_out(std::string_view layout, const RecordView& record, bool for_terminal) {
  std::string out;
  for (size_t i = 0; i < layout.size(); ++i) {
    if (layout[i] == '%' && i + 1 < layout.size()) {
      const std::string text = field(layout[++i], record);
      out += for_terminal ? escape_text(text, "\n\t") : text;
    } else if (layout[i] == '\\' && i + 1 < layout.size()) {
      out += unescaped(layout[++i]).value_or('?');
    } else {
      out += layout[i];
    }
  }
  return out;
}

void set_bytes(Json& object, const std::string& name, std::optional<std::string_view> bytes) {
  if (!bytes.has_value() || is_utf8(*bytes)) {
    object[name] = client::value_or_null(bytes);
  } else {
    object[name + "_base64"] = absl::Base64Escape(absl::string_view(bytes->data(), bytes->size()));
  }
}

void add_contents(Json& object, const RecordView& record) {
  set_bytes(object, "key", record.key);
  set_bytes(object, "value", record.value);
  Json& headers = object["headers"] = Json::array();
  for (const auto& [name, value] : record.headers) {
    Json& header = headers.emplace_back();
    set_bytes(header, "key", name);
    set_bytes(header, "value", value);
  }
}

std::string record_json(const RecordView& record) {
  // This runs for each record. An initializer list, or an object that grows, copies the fields.
  Json object = Json::object();
  object.get_ref<Json::object_t&>().reserve(8);
  object["topic"] = record.topic;
  object["partition"] = record.partition;
  object["offset"] = record.offset;
  object["timestamp_ms"] = record.timestamp_ms;
  add_contents(object, record);
  if (record.delivery_count.has_value()) object["delivery_count"] = *record.delivery_count;
  if (record.more_fields != nullptr) object.update(*record.more_fields);
  return client::json_text(object);
}

void print_record(const Output& output, std::string_view layout, const RecordView& record) {
  if (output.format == Format::kYaml) output.out << "---\n";  // a stream of documents
  if (output.data()) return output.print_data(record_json(record));
  static const bool terminal = isatty(STDOUT_FILENO) == 1;
  output.out << laid_out(layout, record, terminal);
}

}  // namespace barnabas::cli
