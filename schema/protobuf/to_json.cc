#include <absl/strings/escaping.h>
#include <absl/strings/str_format.h>
#include <absl/time/time.h>

#include <map>

#include "common/status.h"
#include "common/utf8.h"
#include "schema/json_value.h"
#include "schema/limits.h"
#include "schema/protobuf/record.h"
#include "schema/protobuf/source.h"
#include "schema/protobuf/wire.h"

namespace barnabas::schema::protobuf {
namespace {

using Fields = std::vector<FieldValues>;

// The field with its zero value if it is not set.
FieldValues values_of(const Fields& fields, const Field& field) {
  const auto found = std::ranges::find(fields, &field, &FieldValues::field);
  if (found != fields.end()) return *found;
  return {&field, std::vector<Item>(field.is_repeated ? 0 : 1)};
}

// With 0, 3, 6 or 9 digits.
std::string fraction_text(int32_t nanos) {
  std::string text = absl::StrFormat(".%09d", nanos);
  while (text.ends_with("000")) text.resize(text.size() - 3);
  return text == "." ? "" : text;
}

class JsonWriter {
 public:
  explicit JsonWriter(const Types& types) : types_(types) {}

  // The parts have passed validate_message().
  absl::Status message(const Message& type, std::span<const Item> parts, const Path& path) {
    RETURN_IF_ERROR(path.check_entering(type));
    const Fields fields = read_fields(types_, type, parts);
    switch (type.json_form) {
      case JsonForm::kAny:
        return any(type, fields, path);
      case JsonForm::kTimestamp:
      case JsonForm::kDuration:
        return time(type, fields, path);
      case JsonForm::kFieldMask:
        return field_mask(values_of(fields, type.fields[0]), path);
      case JsonForm::kOnlyField:
        return field(values_of(fields, type.fields[0]), path);
      case JsonForm::kValue:
        return dynamic_value(fields.empty() ? values_of(fields, type.fields[0]) : fields.back(),
                             path);
      case JsonForm::kObject:
        break;
    }
    out += '{';
    return members(fields, path);
  }

  std::string out;

 private:
  void separate() {
    if (out.back() != '{' && out.back() != '[') out += ',';
  }
  void start_member(std::string_view key) {
    separate();
    append_json_string(out, key);
    out += ':';
  }

  void base64(std::string_view bytes) {
    append_json_string(out, absl::Base64Escape({bytes.data(), bytes.size()}));
  }
  // Also closes the object.
  void raw_bytes(std::string_view bytes) {
    start_member(kRawBytesKey);
    base64(bytes);
    out += '}';
  }

  absl::Status dynamic_value(const FieldValues& choice, const Path& path) {
    const size_t start = out.size();
    RETURN_IF_ERROR(field(choice, path));
    // "NaN" would be read as a string.
    if (choice.field->type != FieldProto::TYPE_DOUBLE || out[start] != '"') return absl::OkStatus();
    return path.error("a Value that is not finite has no JSON form");
  }

  // Also closes the object.
  absl::Status members(const Fields& fields, const Path& path) {
    for (const FieldValues& values : fields) {
      start_member(values.field->json_name);
      RETURN_IF_ERROR(field(values, path));
    }
    out += '}';
    return absl::OkStatus();
  }

  absl::Status field(const FieldValues& values, const Path& parent) {
    Path path(parent, *values.field);
    if (values.field->is_map()) return map(values, path);
    if (!values.field->is_repeated) return value(*values.field, values.items, path);
    absl::Status status;
    out += '[';
    for_each_value(values, [&](std::span<const Item> parts) {
      separate();
      ++path.index;
      status = value(*values.field, parts, path);
      return status.ok();
    });
    out += ']';
    return status;
  }

  absl::Status map(const FieldValues& values, Path& path) {
    const Message& entry = *values.field->message;
    const Field& key_field = entry.fields[0];
    std::map<std::string, FieldValues> entries;  // the last of a repeated key wins
    for (const Item& item : values.items) {
      const Fields fields = read_fields(types_, entry, {&item, 1});
      const Item key = values_of(fields, key_field).items.back();
      entries[key_field.is_text() ? std::string(key.bytes)
                                  : number_text(key_field.type, key.bits)] =
          values_of(fields, entry.fields[1]);
    }
    out += '{';
    for (const auto& [key, mapped] : entries) {
      path.key = &key;
      if (!is_utf8(key)) return path.error("a key that is not UTF-8 has no JSON form");
      start_member(key);
      RETURN_IF_ERROR(value(*mapped.field, mapped.items, path));
    }
    out += '}';
    return absl::OkStatus();
  }

  absl::Status value(const Field& field, std::span<const Item> parts, const Path& path) {
    const Item& item = parts.back();
    if (field.message != nullptr) {
      RETURN_IF_ERROR(message(*field.message, parts, path));
    } else if (field.utf8 == Utf8::kAnyBytes && !is_utf8(item.bytes)) {
      out += '{';
      raw_bytes(item.bytes);
    } else if (field.type == FieldProto::TYPE_STRING) {
      append_json_string(out, item.bytes);
    } else if (field.type == FieldProto::TYPE_BYTES) {
      base64(item.bytes);
    } else if (field.is_null_value() && item.bits == 0) {
      out += "null";
    } else if (const std::string* name = enum_value_name(field, item.bits)) {
      append_json_string(out, *name);
    } else {
      number(field.type, item.bits);
    }
    if (out.size() <= kMaxRecordJsonBytes) return absl::OkStatus();
    return path.error(absl::StrCat("the JSON is longer than ", kMaxRecordJsonBytes, " bytes"),
                      absl::StatusCode::kResourceExhausted);
  }

  void number(FieldType type, uint64_t bits) {
    const std::string text = number_text(type, bits);
    const bool is_wide = type == FieldProto::TYPE_INT64 || type == FieldProto::TYPE_UINT64 ||
                         type == FieldProto::TYPE_SINT64 || type == FieldProto::TYPE_FIXED64 ||
                         type == FieldProto::TYPE_SFIXED64;
    if (text == "nan") {
      out += "\"NaN\"";
    } else if (text.ends_with("inf")) {
      out += text == "inf" ? "\"Infinity\"" : "\"-Infinity\"";
    } else if (is_wide) {
      append_json_string(out, text);
    } else {
      out += text;
    }
  }

  absl::Status any(const Message& type, const Fields& fields, const Path& parent) {
    out += '{';
    if (fields.empty()) return members(fields, parent);
    const std::string_view url = values_of(fields, type.fields[0]).items.back().bytes;
    const Item content = values_of(fields, type.fields[1]).items.back();
    const Message* packed = types_.find_message(url.substr(url.rfind('/') + 1));
    const Path path(parent, type.fields[1]);
    start_member("@type");
    append_json_string(out, url);
    // The payload may be of another schema, or of another version of this one.
    absl::Status fits = packed == nullptr ? absl::NotFoundError("")
                                          : validate_message(types_, *packed, content.bytes, path);
    if (absl::IsResourceExhausted(fits)) return fits;
    if (!fits.ok()) {
      raw_bytes(content.bytes);
      return absl::OkStatus();
    }
    if (packed->json_form == JsonForm::kObject) {
      return members(read_fields(types_, *packed, {&content, 1}), path);
    }
    start_member("value");
    RETURN_IF_ERROR(message(*packed, {&content, 1}, path));
    return members({}, path);
  }

  absl::Status time(const Message& type, const Fields& fields, const Path& path) {
    const auto seconds = static_cast<int64_t>(values_of(fields, type.fields[0]).items.back().bits);
    const auto nanos = static_cast<int32_t>(values_of(fields, type.fields[1]).items.back().bits);
    if (type.json_form == JsonForm::kTimestamp) {
      if (seconds < kMinTimestamp || seconds > kMaxTimestamp || nanos < 0 || nanos > 999'999'999) {
        return path.error("the timestamp is out of range");
      }
      absl::StrAppend(&out, "\"",
                      absl::FormatTime("%E4Y-%m-%dT%H:%M:%S", absl::FromUnixSeconds(seconds),
                                       absl::UTCTimeZone()),
                      fraction_text(nanos), "Z\"");
      return absl::OkStatus();
    }
    if (seconds < -kMaxDuration || seconds > kMaxDuration ||
        std::abs(int64_t{nanos}) > 999'999'999 || (seconds < 0 && nanos > 0) ||
        (seconds > 0 && nanos < 0)) {
      return path.error("the duration is out of range");
    }
    absl::StrAppend(&out, seconds < 0 || nanos < 0 ? "\"-" : "\"", std::abs(seconds),
                    fraction_text(std::abs(nanos)), "s\"");
    return absl::OkStatus();
  }

  absl::Status field_mask(const FieldValues& paths, const Path& path) {
    std::string text;
    for (const Item& item : paths.items) {
      if (item.bytes.empty() || item.bytes.find(',') != std::string_view::npos ||
          snake_case(default_json_name(item.bytes)) != item.bytes) {
        return path.error("the field mask " + excerpt(item.bytes) + " has no JSON form");
      }
      absl::StrAppend(&text, text.empty() ? "" : ",", default_json_name(item.bytes));
    }
    append_json_string(out, text);
    return absl::OkStatus();
  }

  const Types& types_;
};

}  // namespace

absl::StatusOr<std::string> record_to_json(const Types& types, std::string_view payload) {
  ASSIGN_OR_RETURN(const Message* message, read_indexes(types, payload));
  const Path path(*message);
  RETURN_IF_ERROR(validate_message(types, *message, payload, path));
  JsonWriter writer(types);
  const Item whole{.bytes = payload};
  RETURN_IF_ERROR(writer.message(*message, {&whole, 1}, path));
  return std::move(writer.out);
}

}  // namespace barnabas::schema::protobuf
