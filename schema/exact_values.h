// Reads numbers and times from text. Only a float or a double drops a digit that was written.

#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/numbers.h>
#include <absl/time/time.h>

#include <optional>
#include <string>
#include <string_view>

#include "schema/decimal.h"

namespace barnabas::schema {

// A JSON number, or one with a plus sign, leading zeros, or no digit on one side of its point.
bool is_number_text(std::string_view text);

// Also reads 1.0 and 1e3. Empty for a fraction, a number out of range, or other text.
template <class Integer>
std::optional<Integer> exact_integer(std::string_view text) {
  Integer value = 0;
  if (!is_number_text(text)) return std::nullopt;
  const Decimal number(text);
  if (!number.is_whole() || !absl::SimpleAtoi(number.text(), &value)) return std::nullopt;
  return value;
}

// These take a float or a double, and require is_number_text(number). An error continues a
// sentence that starts with the number.
template <class Float>
absl::StatusOr<Float> nearest_float(std::string_view number);
// The nearest one, unless that changes a digit of an integer without an exponent. So a float takes
// 0.3333333333333333 and 6.02214076e23, but not 16777217.
template <class Float>
absl::StatusOr<Float> checked_float(std::string_view number);
// Whether a float or double equals `number`: 0.5 does, and 0.1 does not.
template <class Float>
bool is_representable(std::string_view number);
// Whether a double equals `number`, or prints as that fraction: 0.1 does.
bool survives_as_double(std::string_view number);

// absl::ParseTime() in UTC, except that it refuses a leap second and a fraction of a nanosecond.
std::optional<absl::Time> exact_time(const std::string& format, const std::string& text);

}  // namespace barnabas::schema
