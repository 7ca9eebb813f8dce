// Exact JSON numbers. With doubles, 19.99 is no multiple of 0.01, and 2^53 + 1 equals 2^53.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "schema/json_value.h"

namespace barnabas::schema {

class Decimal {
 public:
  // `spelling` is a JSON number, or passes is_number_text().
  explicit Decimal(std::string_view spelling);

  int sign() const { return digits_.empty() ? 0 : negative_ ? -1 : 1; }
  // The magnitude is digits() * 10^exponent().
  const std::string& digits() const { return digits_; }
  int64_t exponent() const { return exponent_; }
  bool is_whole() const { return exponent_ >= 0; }
  // -1, 0 or 1 if this is less than, equal to or greater than `other`.
  int compare(const Decimal& other) const;
  // Whether remainders fit in 128 bits.
  bool can_divide() const { return sign() > 0 && digits_.size() <= 36; }
  // Requires divisor.can_divide().
  bool is_multiple_of(const Decimal& divisor) const;
  // The same for all spellings of a number.
  std::string text() const;

 private:
  bool negative_ = false;
  std::string digits_;    // without leading or trailing zeros
  int64_t exponent_ = 0;  // of ten
};

// JSON text that is the same exactly for the values that JSON Schema calls equal.
std::string canonical_text(JsonValue value);

}  // namespace barnabas::schema
