// Decodes hexadecimal text, with the Abseil of every supported system, and percent escapes.

#pragma once

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>

#include <string>
#include <string_view>

namespace barnabas {

// Does not validate `digits`.
inline std::string hex_to_bytes(std::string_view digits) {
// Debian 13 deprecates this overload, and Debian 12 has no other.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  return absl::HexStringToBytes({digits.data(), digits.size()});
#pragma GCC diagnostic pop
}

// Malformed escapes stay as they are.
inline std::string percent_decode(std::string_view text) {
  const auto is_hex = [&](size_t at) {
    return at < text.size() && absl::ascii_isxdigit(static_cast<unsigned char>(text[at]));
  };
  std::string out;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '%' && is_hex(at + 1) && is_hex(at + 2)) {
      out += hex_to_bytes({text.data() + at + 1, 2});
      at += 2;
    } else {
      out += text[at];
    }
  }
  return out;
}

}  // namespace barnabas
