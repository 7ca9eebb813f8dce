// Decodes, encodes and cleans UTF-8. File names and clients' strings may hold any bytes, and
// Protocol Buffers rejects a whole message for one string that is not UTF-8.

#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace barnabas {

inline constexpr char32_t kReplacementCharacter = 0xFFFD;

struct CodePoint {
  char32_t value;
  size_t size;  // in bytes
  bool valid;
};

// Decodes the start of `text`, which is not empty (RFC 3629). An invalid sequence yields
// kReplacementCharacter for its first byte only.
CodePoint first_code_point(std::string_view text);
void append_utf8(std::string& out, char32_t code);
bool is_utf8(std::string_view text);
// The first `size` bytes or fewer, cut between characters.
std::string_view cut_utf8(std::string_view text, size_t size);
// Replaces each invalid byte with a question mark.
std::string readable_utf8(std::string_view text);
// Also replaces control characters, which a terminal would obey, except those in `keep`.
std::string printable_utf8(std::string_view text, std::string_view keep = "");
// The length in UTF-16 units, as Java counts it.
size_t utf16_length(std::string_view text);

}  // namespace barnabas
