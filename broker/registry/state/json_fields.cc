#include "broker/registry/state/json_fields.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

namespace barnabas::registry {

Fields::Fields(const JsonValue& object) : object_(object) {
  if (!object.is(JsonValue::Kind::kObject)) {
    status_ = absl::InvalidArgumentError("expected a JSON object");
  }
}

const JsonValue* Fields::present(const char* key) const {
  const JsonValue* value = object_.find(key);
  return value == nullptr || value->is(JsonValue::Kind::kNull) ? nullptr : value;
}

void Fields::fail(const char* key, const char* expected) {
  status_.Update(
      absl::InvalidArgumentError(absl::StrCat("the field \"", key, "\" must be ", expected)));
}

const JsonValue* Fields::find(const char* key, JsonValue::Kind kind) {
  constexpr const char* kKindNames[] = {"null",     "true or false", "a number",
                                        "a string", "an array",      "an object"};
  const JsonValue* value = present(key);
  if (value == nullptr || value->is(kind)) return value;
  fail(key, kKindNames[static_cast<size_t>(kind)]);
  return nullptr;
}

std::optional<std::string> Fields::string(const char* key) {
  const JsonValue* value = find(key, JsonValue::Kind::kString);
  if (value == nullptr) return std::nullopt;
  return value->text;
}

std::optional<int32_t> Fields::integer(const char* key) {
  const JsonValue* value = present(key);
  if (value == nullptr) return std::nullopt;
  if (int32_t number = 0; absl::SimpleAtoi(value->text, &number)) return number;
  fail(key, "a 32-bit integer");
  return std::nullopt;
}

bool Fields::is_true(const char* key) {
  const JsonValue* value = find(key, JsonValue::Kind::kBool);
  return value != nullptr && value->is_true();
}

void Fields::require(const char* key) {
  if (present(key) == nullptr) fail(key, "present");
}

JsonObject& JsonObject::string(std::string_view key, std::string_view value) {
  members_.reserve(members_.size() + key.size() + value.size() * 3 / 2);
  begin(key);
  schema::append_json_string(members_, value);
  return *this;
}

JsonObject& JsonObject::number(std::string_view key, int64_t value) {
  return raw(key, std::to_string(value));
}

JsonObject& JsonObject::boolean(std::string_view key, bool value) {
  return raw(key, value ? "true" : "false");
}

JsonObject& JsonObject::raw(std::string_view key, std::string_view json) {
  if (json.empty()) return *this;
  begin(key);
  members_ += json;
  return *this;
}

void JsonObject::begin(std::string_view key) {
  if (!members_.empty()) members_ += ',';
  schema::append_json_string(members_, key);
  members_ += ':';
}

std::string json_string(std::string_view value) {
  std::string out;
  schema::append_json_string(out, value);
  return out;
}

}  // namespace barnabas::registry
