// A JSON tree that keeps the order of keys and the spelling of numbers, because both are part of a
// schema's identity. nlohmann/json parses the text, but its own tree prints 1.10 as 1.1.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas::schema {

struct JsonMember;

struct JsonValue {
  enum class Kind : uint8_t { kNull, kBool, kNumber, kString, kArray, kObject };

  Kind kind = Kind::kNull;
  std::string text;                 // a string's UTF-8, a number's spelling, "true" or "false"
  std::vector<JsonValue> items;     // of an array
  std::vector<JsonMember> members;  // of an object; the keys are distinct

  bool is(Kind other) const { return kind == other; }
  bool is_true() const { return kind == Kind::kBool && text == "true"; }
  // nullptr unless this is an object with that key. Takes linear time.
  const JsonValue* find(std::string_view key) const;
  // Of a number that is spelled without a fraction or an exponent, and fits.
  std::optional<int64_t> integer() const;
};

struct JsonMember {
  std::string key;
  JsonValue value;
};

// kMerge: a repeated key keeps its first place and its last value.
enum class RepeatedKeys { kMerge, kRefuse };

// Syntax errors have a line and a column. Nesting is limited to kMaxDepth.
absl::StatusOr<JsonValue> parse_json(std::string_view text,
                                     RepeatedKeys repeated = RepeatedKeys::kMerge);

// Without white space. Strings are escaped as little as JSON allows.
std::string print_json(const JsonValue& value);
void append_json(std::string& out, const JsonValue& value);
void append_json_string(std::string& out, std::string_view utf8);
// Sorts the keys of every object by their bytes.
void sort_keys(JsonValue& value);

}  // namespace barnabas::schema
