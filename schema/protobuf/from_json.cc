#include <absl/container/flat_hash_set.h>
#include <absl/strings/escaping.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <absl/time/time.h>

#include <bit>
#include <map>

#include "common/status.h"
#include "schema/exact_values.h"
#include "schema/json_value.h"
#include "schema/limits.h"
#include "schema/protobuf/record.h"
#include "schema/protobuf/source.h"
#include "schema/protobuf/wire.h"

namespace barnabas::schema::protobuf {
namespace {

using JsonKind = JsonValue::Kind;

absl::Status mismatch(const Path& path, const std::string& expected, const JsonValue& json) {
  constexpr const char* kKinds[] = {"null", "", "", "the string ", "an array", "an object"};
  const bool is_string = json.is(JsonKind::kString);
  return path.error(absl::StrCat("expected ", expected, ", got ",
                                 kKinds[static_cast<int>(json.kind)],
                                 is_string ? excerpt(json.text) : json.text.substr(0, 100)));
}

template <class Float, class Bits>
absl::StatusOr<uint64_t> float_bits(const std::string& text, const Path& path) {
  const absl::StatusOr<Float> value = checked_float<Float>(text);
  if (value.ok()) return std::bit_cast<Bits>(*value);
  return path.error(absl::StrCat(excerpt(text), " ", value.status().message()));
}

absl::StatusOr<uint64_t> json_number(const Field& field, const JsonValue& json, const Path& path) {
  if (field.is_null_value() && json.is(JsonKind::kNull)) return 0;
  const std::string& text = json.text;
  if (field.enumeration != nullptr && json.is(JsonKind::kString)) {
    const auto named = field.enumeration->numbers.find(text);
    if (named != field.enumeration->numbers.end()) return int64_t{named->second};
  }
  const bool is_number = is_number_text(text);
  if (is_number && field.type == FieldProto::TYPE_FLOAT)
    return float_bits<float, uint32_t>(text, path);
  if (is_number && field.type == FieldProto::TYPE_DOUBLE)
    return float_bits<double, uint64_t>(text, path);
  const bool is_readable =
      field.type == FieldProto::TYPE_BOOL
          ? json.is(JsonKind::kBool)
          : is_number || text == "NaN" || text == "Infinity" || text == "-Infinity";
  const std::optional<uint64_t> bits = is_readable ? parse_number(field.type, text) : std::nullopt;
  if (!bits || field.is_outside_enum(*bits)) return mismatch(path, type_text(field), json);
  return *bits;
}

// Abseil skips spaces and drops the last bits, so it would take a sentence for base64.
absl::StatusOr<std::string> json_base64(const JsonValue& json, const Path& path) {
  std::string text =
      absl::StrReplaceAll(json.text, {{"-", "+"}, {"_", "/"}, {"\r", ""}, {"\n", ""}});
  text.resize((text.size() + 3) / 4 * 4, '=');
  std::string bytes;
  if (json.is(JsonKind::kString) && absl::Base64Unescape(text, &bytes) &&
      absl::Base64Escape(bytes) == text) {
    return bytes;
  }
  return mismatch(path, "base64", json);
}

// Seconds and nanoseconds.
using Time = std::pair<int64_t, int64_t>;

std::optional<Time> parse_timestamp(const std::string& text) {
  const std::optional<absl::Time> time = exact_time(absl::RFC3339_full, text);
  if (!time) return std::nullopt;
  const int64_t seconds = absl::ToUnixSeconds(*time);
  if (seconds < kMinTimestamp || seconds > kMaxTimestamp) return std::nullopt;
  return Time(seconds, absl::ToInt64Nanoseconds(*time - absl::FromUnixSeconds(seconds)));
}

std::optional<Time> parse_duration(absl::string_view text) {
  const int sign = absl::ConsumePrefix(&text, "-") ? -1 : 1;
  if (!absl::ConsumeSuffix(&text, "s") || text.find_first_not_of("0123456789.") != text.npos) {
    return std::nullopt;
  }
  const std::pair<std::string, std::string> parts = absl::StrSplit(text, absl::MaxSplits('.', 1));
  int64_t seconds = 0, nanos = 0;
  if (parts.second.size() > 9 || !absl::SimpleAtoi(parts.first, &seconds) ||
      !absl::SimpleAtoi((parts.second + "000000000").substr(0, 9), &nanos) ||
      seconds > kMaxDuration) {
    return std::nullopt;
  }
  return Time(sign * seconds, sign * nanos);
}

class JsonReader {
 public:
  explicit JsonReader(const Types& types) : types_(types) {}

  absl::Status message(const Message& type, const JsonValue& json, const Path& path,
                       std::string& out) {
    RETURN_IF_ERROR(path.check_entering(type));
    switch (type.json_form) {
      case JsonForm::kAny:
        return any(type, json, path, out);
      case JsonForm::kTimestamp:
      case JsonForm::kDuration:
        return time(type, json, path, out);
      case JsonForm::kFieldMask:
        return field_mask(type, json, path, out);
      case JsonForm::kOnlyField:
        return field(type.fields[0], json, path, out);
      case JsonForm::kValue: {
        constexpr int kFieldByKind[] = {0, 3, 1, 2, 5, 4};
        return field(type.fields[kFieldByKind[static_cast<int>(json.kind)]], json, path, out);
      }
      case JsonForm::kObject:
        break;
    }
    return members(type, json, false, path, out);
  }

 private:
  absl::Status members(const Message& type, const JsonValue& json, bool is_in_any, const Path& path,
                       std::string& out) {
    if (!json.is(JsonKind::kObject)) return mismatch(path, "an object", json);
    std::map<int, std::pair<const Field*, const JsonValue*>> by_number;
    absl::flat_hash_set<int> oneofs;
    for (const JsonMember& member : json.members) {
      if (is_in_any && member.key == "@type") continue;
      const Field* found = types_.find_field(type, member.key);
      if (found == nullptr) return path.error("there is no field " + excerpt(member.key));
      const bool holds_null =
          found->is_null_value() ||
          (found->message != nullptr && found->message->json_form == JsonForm::kValue);
      if (member.value.is(JsonKind::kNull) && (found->is_repeated || !holds_null)) continue;
      if (!by_number.try_emplace(found->number, found, &member.value).second) {
        return Path(path, *found).error("the field is set twice");
      }
      if (found->oneof >= 0 && !oneofs.insert(found->oneof).second) {
        return Path(path, *found)
            .error("another field of the oneof " + excerpt(type.oneofs[found->oneof]) + " is set");
      }
    }
    for (const auto& [number, set] : by_number) {
      RETURN_IF_ERROR(field(*set.first, *set.second, path, out));
    }
    return absl::OkStatus();
  }

  absl::Status field(const Field& field, const JsonValue& json, const Path& parent,
                     std::string& out) {
    Path path(parent, field);
    if (field.is_map()) return map(field, json, path, out);
    if (!field.is_repeated) return value(field, json, field.has_presence, path, out);
    if (!json.is(JsonKind::kArray)) return mismatch(path, "an array", json);
    std::string packed;
    for (const JsonValue& item : json.items) {
      ++path.index;
      if (!field.is_packed) {
        RETURN_IF_ERROR(value(field, item, true, path, out));
      } else {
        ASSIGN_OR_RETURN(const uint64_t bits, json_number(field, item, path));
        put_number(packed, field.type, bits);
      }
    }
    if (!packed.empty()) put_bytes_field(out, field, packed);
    return absl::OkStatus();
  }

  absl::Status map(const Field& field, const JsonValue& json, Path& path, std::string& out) {
    if (!json.is(JsonKind::kObject)) return mismatch(path, "an object", json);
    const std::vector<Field>& entry = field.message->fields;
    absl::flat_hash_set<std::string> keys;
    JsonValue key;
    key.kind = entry[0].type == FieldProto::TYPE_BOOL ? JsonKind::kBool : JsonKind::kString;
    for (const JsonMember& member : json.members) {
      key.text = member.key;
      path.key = &member.key;
      std::string bytes;
      RETURN_IF_ERROR(value(entry[0], key, true, path, bytes));
      if (!keys.insert(bytes).second) return path.error("another key has the same value");
      RETURN_IF_ERROR(value(entry[1], member.value, true, path, bytes));
      put_bytes_field(out, field, bytes);
    }
    return absl::OkStatus();
  }

  absl::Status value(const Field& field, const JsonValue& json, bool keeps_zero, const Path& path,
                     std::string& out) {
    if (field.is_number()) {
      ASSIGN_OR_RETURN(const uint64_t bits, json_number(field, json, path));
      if (keeps_zero || bits != 0) put_number_field(out, field, bits);
      return absl::OkStatus();
    }
    std::string bytes;
    if (field.message != nullptr) {
      RETURN_IF_ERROR(message(*field.message, json, path, bytes));
    } else if (field.utf8 == Utf8::kAnyBytes && json.members.size() == 1 &&
               json.find(kRawBytesKey)) {
      ASSIGN_OR_RETURN(bytes, json_base64(json.members[0].value, path));
    } else if (!json.is(JsonKind::kString)) {
      return mismatch(path, "a string", json);
    } else if (field.type == FieldProto::TYPE_STRING) {
      bytes = json.text;
    } else {
      ASSIGN_OR_RETURN(bytes, json_base64(json, path));
    }
    if (keeps_zero || !bytes.empty()) put_bytes_field(out, field, bytes);
    return absl::OkStatus();
  }

  absl::Status any(const Message& type, const JsonValue& json, const Path& parent,
                   std::string& out) {
    if (json.is(JsonKind::kObject) && json.members.empty()) return absl::OkStatus();
    const JsonValue* url = json.find("@type");
    if (url == nullptr || !url->is(JsonKind::kString))
      return mismatch(parent, "an object with \"@type\"", json);
    const Message* packed = types_.find_message(url->text.substr(url->text.rfind('/') + 1));
    const Path path(parent, type.fields[1]);
    std::string bytes;
    const JsonValue* raw = json.members.size() == 2 ? json.find(kRawBytesKey) : nullptr;
    if (raw != nullptr) {
      ASSIGN_OR_RETURN(bytes, json_base64(*raw, path));
    } else if (packed == nullptr) {
      return parent.error(absl::StrCat("the schema does not define ", excerpt(url->text),
                                       "; give its payload as \"", kRawBytesKey, "\": BASE64"));
    } else if (packed->json_form == JsonForm::kObject) {
      RETURN_IF_ERROR(members(*packed, json, true, path, bytes));
    } else if (const JsonValue* content = json.find("value"); content && json.members.size() == 2) {
      RETURN_IF_ERROR(message(*packed, *content, path, bytes));
    } else {
      return parent.error("expected only \"@type\" and \"value\"");
    }
    if (!url->text.empty()) put_bytes_field(out, type.fields[0], url->text);
    if (!bytes.empty()) put_bytes_field(out, type.fields[1], bytes);
    return raw != nullptr ? absl::OkStatus() : validate_message(types_, *packed, bytes, path);
  }

  static absl::Status time(const Message& type, const JsonValue& json, const Path& path,
                           std::string& out) {
    const bool is_timestamp = type.json_form == JsonForm::kTimestamp;
    const auto time = is_timestamp ? parse_timestamp(json.text) : parse_duration(json.text);
    if (!time) {
      return mismatch(
          path, is_timestamp ? "a time like \"2030-01-31T12:00:00Z\"" : "a duration like \"1.5s\"",
          json);
    }
    if (time->first != 0) put_number_field(out, type.fields[0], time->first);
    if (time->second != 0) put_number_field(out, type.fields[1], time->second);
    return absl::OkStatus();
  }

  static absl::Status field_mask(const Message& type, const JsonValue& json, const Path& path,
                                 std::string& out) {
    if (!json.is(JsonKind::kString) || json.text.find('_') != std::string::npos) {
      return mismatch(path, "a field mask like \"id,unitPrice\"", json);
    }
    for (const absl::string_view part : absl::StrSplit(json.text, ',', absl::SkipEmpty())) {
      put_bytes_field(out, type.fields[0], snake_case({part.data(), part.size()}));
    }
    return absl::OkStatus();
  }

  const Types& types_;
};

}  // namespace

absl::StatusOr<std::string> record_from_json(const Types& types, std::string_view json,
                                             std::string_view message_name) {
  if (json.size() > kMaxRecordJsonBytes) {
    return absl::ResourceExhaustedError(
        absl::StrCat("the JSON is longer than ", kMaxRecordJsonBytes, " bytes"));
  }
  std::string payload;
  ASSIGN_OR_RETURN(const Message* message, write_indexes(types, message_name, payload));
  ASSIGN_OR_RETURN(const JsonValue value, parse_json(json, RepeatedKeys::kRefuse));
  const size_t start = payload.size();
  const Path path(*message);
  RETURN_IF_ERROR(JsonReader(types).message(*message, value, path, payload));
  // For the required fields.
  RETURN_IF_ERROR(validate_message(types, *message, std::string_view(payload).substr(start), path));
  return payload;
}

}  // namespace barnabas::schema::protobuf
