// The logical types decimal and big-decimal. Both hold an unscaled value as big-endian two's
// complement bytes. A big-decimal has Avro `bytes` with that value, and then its scale as an `int`.

#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <string>
#include <string_view>

#include "schema/avro/node.h"

namespace barnabas::schema::avro {

// Of a value that is converted to or from text, which takes quadratic time. It is the greatest
// precision that a column of PostgreSQL can declare.
inline constexpr size_t kMaxDecimalDigits = 1000;

// Whether a decimal keeps to its precision, and a big-decimal has its two parts.
bool is_valid_decimal(const Node& node, std::string_view bytes);
// Appends a JSON number, or a string with a number that JSON parsers take for an overflow. Returns
// false, and appends nothing, for a malformed big-decimal and for too many digits.
bool append_decimal(std::string& out, const Node& node, std::string_view bytes);
// Never rounds. Requires is_number_text(number).
absl::StatusOr<std::string> parse_decimal(const Node& node, std::string_view number);

}  // namespace barnabas::schema::avro
