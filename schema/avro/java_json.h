// JSON as Avro's Java library reads and prints it, which decides a schema's stored text.

#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <string_view>

#include "schema/json_value.h"

namespace barnabas::schema::avro {

// Allows comments, and respells numbers: 1.10 becomes 1.1, and 1e7 becomes 1.0E7.
absl::StatusOr<JsonValue> parse_java_json(std::string_view text);

// The default of a float or double field may be a string. It is stored as a number, except for
// "NaN", "Infinity" and "-Infinity". Returns nullopt if `text` spells no number.
std::optional<JsonValue> float_default_from_string(std::string_view text);

// The value of one of those three strings.
std::optional<double> non_finite_number(const JsonValue& value);
std::string_view non_finite_name(double value);

}  // namespace barnabas::schema::avro
