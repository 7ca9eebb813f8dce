// Reads and writes the JSON objects of records, requests and responses.

#pragma once

#include <absl/status/status.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "schema/json_value.h"

namespace barnabas::registry {

using schema::JsonValue;

// A null field counts as absent. So does one of the wrong type, which also sets status().
class Fields {
 public:
  explicit Fields(const JsonValue& object);

  const JsonValue* find(const char* key, JsonValue::Kind kind);
  std::optional<std::string> string(const char* key);
  // Also from a string of digits, as Confluent's registry accepts it.
  std::optional<int32_t> integer(const char* key);
  bool is_true(const char* key);
  void require(const char* key);

  // The first error.
  const absl::Status& status() const { return status_; }

 private:
  const JsonValue* present(const char* key) const;
  void fail(const char* key, const char* expected);

  const JsonValue& object_;
  absl::Status status_;
};

class JsonObject {
 public:
  JsonObject& string(std::string_view key, std::string_view value);
  JsonObject& number(std::string_view key, int64_t value);
  JsonObject& boolean(std::string_view key, bool value);
  // Omits the field if `json` is empty.
  JsonObject& raw(std::string_view key, std::string_view json);
  std::string text() const { return "{" + members_ + "}"; }

 private:
  void begin(std::string_view key);

  std::string members_;
};

std::string json_string(std::string_view value);

}  // namespace barnabas::registry
