#include "cli/kafka_tools/console/line_format.h"

#include <absl/strings/str_cat.h>

#include <map>
#include <vector>

#include "cli/kafka_tools/console/console_client.h"

namespace barnabas::cli::kafka_tools {
namespace {

Result<Formatter> make_formatter(const std::map<std::string, std::string>& properties) {
  Formatter out;
  const auto flag = [&](const char* key, bool& into) {
    if (const auto found = properties.find(key); found != properties.end()) {
      into = is_true(found->second);
    }
  };
  const auto text = [&](const char* key, std::string& into) {
    if (const auto found = properties.find(key); found != properties.end()) {
      into = unescaped(found->second);
    }
  };
  flag("print.timestamp", out.timestamp);
  flag("print.partition", out.partition);
  flag("print.offset", out.offset);
  flag("print.delivery", out.delivery);
  flag("print.epoch", out.epoch);
  flag("print.headers", out.headers);
  flag("print.key", out.key);
  flag("print.value", out.value);
  text("key.separator", out.separator);
  text("line.separator", out.line_separator);
  text("headers.separator", out.header_separator);
  text("null.literal", out.null);
  for (const auto& [key, into] : {std::pair("key.deserializer", &out.key_deserializer),
                                  std::pair("value.deserializer", &out.value_deserializer),
                                  std::pair("headers.deserializer", &out.header_deserializer)}) {
    const auto found = properties.find(key);
    if (found == properties.end() || found->second.empty()) continue;
    const auto setting = [&, prefix = found->first + "."](const std::string& name) {
      return properties.contains(prefix + name) ? properties.at(prefix + name) : "";
    };
    TRY_ASSIGN(*into, find_deserializer(found->second, setting));
  }
  return out;
}

Result<std::string> field_text(const Formatter& formatter, const Deserializer& deserializer,
                               std::optional<std::string_view> bytes) {
  if (!bytes.has_value()) return formatter.null;
  return deserializer == nullptr ? std::string(*bytes) : deserializer(*bytes);
}

Result<std::string> headers_text(const Formatter& formatter, const RecordView& record) {
  if (record.headers.empty()) return "NO_HEADERS";
  std::string out;
  for (const auto& header : record.headers) {
    TRY_ASSIGN(const auto text,
               field_text(formatter, formatter.header_deserializer, header.second));
    absl::StrAppend(&out, &header == record.headers.data() ? "" : formatter.header_separator,
                    std::string(header.first), ":", text);
  }
  return out;
}

std::string time_text(const RecordView& view) {
  if (view.timestamp_ms == -1) return "NO_TIMESTAMP";
  return absl::StrCat(view.log_append_time ? "LogAppendTime:" : "CreateTime:", view.timestamp_ms);
}

}  // namespace

Result<Formatter> formatter_of(const Arguments& arguments) {
  TRY_ASSIGN(auto properties, properties_of(arguments, "formatter-property", ""));
  TRY_ASSIGN(auto defaults, properties_of(arguments, "", "formatter-config"));
  apply_flags(
      arguments,
      {{"key-deserializer", "key.deserializer"}, {"value-deserializer", "value.deserializer"}},
      defaults);
  properties.merge(defaults);
  auto formatter = make_formatter(properties);
  if (!formatter) return formatter;
  TRY_ASSIGN(const auto record,
             find_record_formatter(arguments.value_or("formatter", kDefaultFormatter)));
  formatter->record = record;
  return formatter;
}

Result<std::string> line_of(const Formatter& formatter, const RecordView& view) {
  if (formatter.record != nullptr) return formatter.record(view.key, view.value);
  std::vector<Result<std::string>> fields;
  if (formatter.timestamp) fields.emplace_back(time_text(view));
  if (formatter.partition) fields.emplace_back(absl::StrCat("Partition:", view.partition));
  if (formatter.offset) fields.emplace_back(absl::StrCat("Offset:", view.offset));
  if (formatter.delivery) {
    const std::optional<int16_t>& count = view.delivery_count;
    fields.emplace_back("Delivery:" + (count.has_value() ? absl::StrCat(*count) : "NOT_PRESENT"));
  }
  if (formatter.epoch) fields.emplace_back("Epoch:NOT_PRESENT");  // always, in Kafka too
  if (formatter.headers) fields.push_back(headers_text(formatter, view));
  if (formatter.key) fields.push_back(field_text(formatter, formatter.key_deserializer, view.key));
  if (formatter.value)
    fields.push_back(field_text(formatter, formatter.value_deserializer, view.value));
  std::string out;
  for (const auto& field : fields) {
    if (!field) return field.error();
    absl::StrAppend(&out, &field == &fields.front() ? "" : formatter.separator, *field);
  }
  return fields.empty() ? out : out + formatter.line_separator;
}

}  // namespace barnabas::cli::kafka_tools
