#include "cli/output/record_layout.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <absl/time/time.h>

#include "cli/output/duration.h"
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

}  // namespace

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
      return absl::StrCat("%", std::string(1, layout[i]),
                          " is nothing; %t topic, %p partition, %o offset, %k key, %v value, "
                          "%h headers, %T time in ms, %d date, %K and %V sizes of key and value, "
                          "%% a percent sign");
    }
    if (kind == '\\' && !unescaped(layout[i]).has_value()) {
      return absl::StrCat("\\", std::string(1, layout[i]), " is nothing; \\n \\t \\r \\0 \\\\ are");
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

std::string json_bytes_field(std::string_view name, std::optional<std::string_view> bytes) {
  using client::json_string;
  if (!bytes.has_value()) return json_string(name) + ":null";
  if (is_utf8(*bytes)) return json_string(name) + ":" + json_string(*bytes);
  const std::string encoded = absl::Base64Escape(absl::string_view(bytes->data(), bytes->size()));
  return json_string(std::string(name) + "_base64") + ":" + json_string(encoded);
}

std::string record_json(const RecordView& record) {
  std::string out = absl::StrCat("{\"topic\":", client::json_string(record.topic),
                                 ",\"partition\":", record.partition, ",\"offset\":", record.offset,
                                 ",\"timestamp_ms\":", record.timestamp_ms, ",");
  absl::StrAppend(&out, json_bytes_field("key", record.key), ",");
  absl::StrAppend(&out, json_bytes_field("value", record.value), ",\"headers\":[");
  const char* comma = "";
  for (const auto& [name, value] : record.headers) {
    absl::StrAppend(&out, comma, "{", json_bytes_field("key", name), ",",
                    json_bytes_field("value", value), "}");
    comma = ",";
  }
  return out + "]}";
}

}  // namespace barnabas::cli
