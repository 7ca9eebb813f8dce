#include "common/utf8.h"

#include <cstdint>

namespace barnabas {
namespace {

bool is_continuation(char byte) { return (static_cast<uint8_t>(byte) & 0xC0U) == 0x80U; }

template <class Predicate>
std::string with_question_marks(std::string_view text, Predicate stays) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const CodePoint point = first_code_point(text);
    out += point.valid && stays(point.value) ? text.substr(0, point.size) : "?";
    text.remove_prefix(point.size);
  }
  return out;
}

}  // namespace

CodePoint first_code_point(std::string_view text) {
  constexpr CodePoint kInvalid = {kReplacementCharacter, 1, false};
  constexpr char32_t kSmallestBySize[] = {0, 0, 0x80, 0x800, 0x10000};
  const char32_t lead = static_cast<uint8_t>(text[0]);
  if (lead < 0x80) return {lead, 1, true};
  const size_t size = lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : 2;
  if (lead < 0xC0 || lead > 0xF7 || text.size() < size) return kInvalid;
  char32_t value = lead & (0x7FU >> size);
  for (const char byte : text.substr(1, size - 1)) {
    if (!is_continuation(byte)) return kInvalid;
    value = value << 6U | (static_cast<uint8_t>(byte) & 0x3FU);
  }
  const bool is_surrogate = value >= 0xD800 && value <= 0xDFFF;
  if (value < kSmallestBySize[size] || value > 0x10FFFF || is_surrogate) return kInvalid;
  return {value, size, true};
}

void append_utf8(std::string& out, char32_t code) {
  if (code < 0x80) return out.push_back(static_cast<char>(code));
  constexpr char32_t kLeadBytes[] = {0xC0, 0xE0, 0xF0};
  int following = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  out.push_back(static_cast<char>(kLeadBytes[following - 1] | (code >> (6 * following))));
  while (following-- > 0) {
    out.push_back(static_cast<char>(0x80 | ((code >> (6 * following)) & 0x3F)));
  }
}

bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    const CodePoint point = first_code_point(text);
    if (!point.valid) return false;
    text.remove_prefix(point.size);
  }
  return true;
}

std::string_view cut_utf8(std::string_view text, size_t size) {
  if (text.size() <= size) return text;
  while (size > 0 && is_continuation(text[size])) --size;
  return text.substr(0, size);
}

std::string readable_utf8(std::string_view text) {
  return with_question_marks(text, [](char32_t) { return true; });
}

std::string printable_utf8(std::string_view text, std::string_view keep) {
  return with_question_marks(text, [keep](char32_t c) {
    const bool is_control = c < 0x20 || (c >= 0x7F && c < 0xA0);
    return !is_control || (c < 0x80 && keep.find(static_cast<char>(c)) != std::string_view::npos);
  });
}

size_t utf16_length(std::string_view text) {
  size_t out = 0;
  while (!text.empty()) {
    const CodePoint point = first_code_point(text);
    out += point.size == 4 ? 2 : 1;
    text.remove_prefix(point.size);
  }
  return out;
}

}  // namespace barnabas
