#include "common/utf8.h"

#include <utf8.h>

#include <cstdint>
#include <iterator>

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
  constexpr size_t kLongestSequence = 4;
  if (const char32_t lead = static_cast<uint8_t>(text[0]); lead < 0x80) return {lead, 1, true};
  text = text.substr(0, kLongestSequence);
  auto at = text.begin();
  // utf8::next() would throw for each invalid byte, and clients choose the bytes.
  if (utf8::find_invalid(at, text.end()) == at) return {kReplacementCharacter, 1, false};
  const char32_t value = utf8::unchecked::next(at);
  return {value, static_cast<size_t>(at - text.begin()), true};
}

void append_utf8(std::string& out, char32_t code) {
  utf8::unchecked::append(code, std::back_inserter(out));
}

bool is_utf8(std::string_view text) { return utf8::is_valid(text.begin(), text.end()); }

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
