// Text as Java and JSON libraries write it: durations, and escapes of UTF-16 units.

#pragma once

#include <absl/status/statusor.h>

#include <charconv>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/utf8.h"

namespace barnabas {

// PnDTnHnMnS, in either case. The whole and each part may be negative.
absl::StatusOr<std::chrono::milliseconds> parse_iso_duration(std::string_view text);

inline constexpr size_t kUnitEscapeBytes = 6;

// The UTF-16 unit of the escape at the start of `text`: a backslash, 'u' and four digits.
inline std::optional<char32_t> escaped_unit(std::string_view text) {
  if (text.size() < kUnitEscapeBytes || !text.starts_with("\\u")) return std::nullopt;
  const char* const end = text.data() + kUnitEscapeBytes;
  uint32_t unit = 0;
  if (std::from_chars(text.data() + 2, end, unit, 16).ptr != end) return std::nullopt;
  return unit;
}

// Replaces each pair of escaped surrogates with its character. Other escapes are kept.
inline std::string join_escaped_surrogates(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const char32_t high = escaped_unit(text).value_or(0);
    const char32_t low =
        (high & 0xfc00) == 0xd800 ? escaped_unit(text.substr(kUnitEscapeBytes)).value_or(0) : 0;
    if ((low & 0xfc00) == 0xdc00) {
      append_utf8(out, 0x10000 + ((high & 0x3ff) << 10) + (low & 0x3ff));
      text.remove_prefix(2 * kUnitEscapeBytes);
    } else {
      const std::string_view kept = text.substr(0, text[0] == '\\' ? 2 : 1);
      out += kept;
      text.remove_prefix(kept.size());
    }
  }
  return out;
}

}  // namespace barnabas
