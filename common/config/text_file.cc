#include "common/config/text_file.h"

#include <algorithm>

#include "common/utf8.h"

namespace barnabas {
namespace {

constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
constexpr std::string_view kBlanks[] = {
    " ", "\t", "\f", "\xc2\xa0", "\xe2\x80\xaf", "\xe2\x80\x8b", "\xe3\x80\x80", kByteOrderMark,
};

std::string from_utf16(std::string_view bytes, bool big_endian) {
  const auto unit = [&](size_t at) -> char32_t {
    if (at + 1 >= bytes.size()) return kReplacementCharacter;
    const char32_t first = static_cast<unsigned char>(bytes[at]);
    const char32_t second = static_cast<unsigned char>(bytes[at + 1]);
    return big_endian ? (first << 8) | second : (second << 8) | first;
  };
  std::string out;
  for (size_t at = 0; at < bytes.size(); at += 2) {
    char32_t code = unit(at);
    if ((code & 0xfc00) == 0xd800 && (unit(at + 2) & 0xfc00) == 0xdc00) {
      at += 2;
      code = 0x10000 + ((code & 0x3ff) << 10) + (unit(at) & 0x3ff);
    } else if ((code & 0xf800) == 0xd800) {
      code = kReplacementCharacter;
    }
    append_utf8(out, code);
  }
  return out;
}

// Without a mark, UTF-16 shows as a zero in every other byte of its first ASCII characters.
bool starts_as_utf16(std::string_view bytes, bool big_endian) {
  if (bytes.starts_with(big_endian ? "\xfe\xff" : "\xff\xfe")) return true;
  constexpr size_t kSampleBytes = 8;
  if (bytes.size() < kSampleBytes) return false;
  for (size_t at = 0; at < kSampleBytes; ++at) {
    if ((bytes[at] == '\0') != (at % 2 == (big_endian ? 0 : 1))) return false;
  }
  return true;
}

}  // namespace

std::string decode_text(std::string_view bytes) {
  const bool big_endian = starts_as_utf16(bytes, /*big_endian=*/true);
  std::string text = big_endian || starts_as_utf16(bytes, /*big_endian=*/false)
                         ? from_utf16(bytes, big_endian)
                         : std::string(bytes);
  if (text.starts_with(kByteOrderMark)) text.erase(0, kByteOrderMark.size());
  if (text.ends_with('\x1a')) text.pop_back();
  return text;
}

std::vector<std::string_view> split_lines(std::string_view text) {
  std::vector<std::string_view> out;
  while (!text.empty()) {
    const size_t end = std::min(text.find_first_of("\r\n"), text.size());
    out.push_back(text.substr(0, end));
    text.remove_prefix(end);
    // CR CR LF is a CRLF file that was converted twice.
    const size_t ending = text.starts_with("\r\r\n") ? 3 : text.starts_with("\r\n") ? 2 : 1;
    text.remove_prefix(std::min(ending, text.size()));
  }
  return out;
}

std::string_view without_leading_blanks(std::string_view text) {
  for (size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view blank : kBlanks) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
    }
  }
  return text;
}

std::string_view without_trailing_blanks(std::string_view text) {
  for (size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view blank : kBlanks) {
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

}  // namespace barnabas
