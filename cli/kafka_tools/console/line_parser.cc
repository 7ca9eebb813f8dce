#include "cli/kafka_tools/console/line_parser.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include "cli/kafka_tools/console/console_client.h"
#include "common/utf8.h"

namespace barnabas::cli::kafka_tools {
namespace {

template <class... Parts>
Problem reader_error(const Parts&... parts) {
  return input_error(absl::StrCat("org.apache.kafka.common.KafkaException: ", parts...));
}

// Removes and returns the text before `separator`, if there is one.
std::optional<std::string> take_field(std::string& rest, const std::string& separator) {
  const size_t at = rest.find(separator);
  if (at == std::string::npos) return std::nullopt;
  std::string out = rest.substr(0, at);
  rest.erase(0, at + separator.size());
  return out;
}

}  // namespace

Result<LineParser> LineParser::create(const JavaProperties& properties) {
  const auto text = [&](const char* key, const char* otherwise = "") {
    return properties.contains(key) ? unescaped(properties.at(key)) : otherwise;
  };
  LineParser out;
  out.parse_key_ = is_true(text("parse.key"));
  out.parse_headers_ = is_true(text("parse.headers"));
  out.ignore_error_ = is_true(text("ignore.error"));
  out.key_separator_ = text("key.separator", "\t");
  out.header_delimiter_ = text("headers.delimiter", "\t");
  out.header_separator_ = text("headers.separator", ",");
  out.header_key_separator_ = text("headers.key.separator", ":");
  if (properties.contains("null.marker")) out.null_marker_ = text("null.marker");
  const std::set<std::optional<std::string>> marks = {out.header_delimiter_, out.header_separator_,
                                                      out.header_key_separator_, out.null_marker_};
  if (out.parse_headers_ && marks.size() < 4) {
    return reader_error(
        "headers.delimiter, headers.separator, headers.key.separator and null.marker must differ");
  }
  if (out.parse_key_ && out.null_marker_ == out.key_separator_)
    return reader_error("null.marker and key.separator must differ");
  // Separators such as | and ** are useless as patterns, so they count as text.
  const auto pattern = JavaPattern::compile(out.header_separator_);
  if (out.header_separator_.size() > 1 && pattern.has_value() && !pattern->matches(""))
    out.header_pattern_ = *pattern;
  return out;
}

Result<void> LineParser::add_headers(const std::string& text, int64_t number,
                                     ProducerRecord& record) const {
  std::vector<std::string> pairs = absl::StrSplit(text, header_separator_);
  if (header_pattern_.has_value() && is_utf8(text)) {
    TRY_ASSIGN(pairs, header_pattern_->split(text));
  }
  for (std::string& value : pairs) {
    if (value.empty()) continue;
    const auto key = take_field(value, header_key_separator_);
    if (!key.has_value() && !ignore_error_) {
      return reader_error("No header key separator found in pair '", value, "' on line number ",
                          number);
    }
    if (key.has_value() && key == null_marker_)
      return reader_error("A header key is null on line number ", number);
    const bool is_null = !key.has_value() || value == null_marker_;
    record.headers.emplace_back(key.value_or(value), is_null ? std::nullopt : std::optional(value));
  }
  return {};
}

Result<ProducerRecord> LineParser::parse(const std::string& line, int64_t number) const {
  const auto missing = [&](const char* what) {
    return reader_error("No ", what, " found on line number ", number, ": '", line, "'");
  };
  ProducerRecord out;
  std::string rest = line;
  if (parse_headers_) {
    const auto headers = take_field(rest, header_delimiter_);
    if (!headers.has_value() && !ignore_error_) return missing("headers delimiter");
    if (headers != null_marker_) TRY(add_headers(headers.value_or(""), number, out));
  }
  if (parse_key_) {
    out.key = take_field(rest, key_separator_);
    if (!out.key.has_value() && !ignore_error_) return missing("key separator");
  }
  if (out.key == null_marker_) out.key.reset();
  if (null_marker_ != rest) out.value = std::move(rest);
  return out;
}

}  // namespace barnabas::cli::kafka_tools
