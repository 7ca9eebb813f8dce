// Floating-point numbers as Java prints them.

#pragma once

#include <absl/strings/str_cat.h>

#include <array>
#include <charconv>
#include <cmath>
#include <concepts>
#include <string>

namespace barnabas::cli::kafka_tools {

// As Double.toString: the fewest digits that identify the number, at least one after the point, and
// an exponent if the number is small or large.
template <std::floating_point Number>
std::string java_decimal(Number value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value < 0 ? "-Infinity" : "Infinity";
  const Number size = std::abs(value);
  const bool plain = size == 0 || (size >= Number(1e-3) && size < Number(1e7));
  std::array<char, 64> buffer;
  const auto end = std::to_chars(buffer.begin(), buffer.end(), value,
                                 plain ? std::chars_format::fixed : std::chars_format::scientific);
  const std::string text(buffer.data(), end.ptr);
  const size_t exponent = text.find('e');
  std::string out = text.substr(0, exponent);
  if (out.find('.') == std::string::npos) out += ".0";
  if (exponent == std::string::npos) return out;
  return absl::StrCat(out, "E", std::stoi(text.substr(exponent + 1)));
}

}  // namespace barnabas::cli::kafka_tools
