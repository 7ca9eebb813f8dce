#include "common/config/text_file.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <re2/re2.h>
#include <utf8.h>

#include <algorithm>
#include <ranges>

namespace barnabas {
namespace {

constexpr std::string_view kBlanks[] = {
    " ", "\t", "\f", "\xc2\xa0", "\xe2\x80\xaf", "\xe2\x80\x8b", "\xe3\x80\x80", kByteOrderMark,
};

// The position of the first byte that is not text, or the size.
size_t first_unreadable(std::string_view text) {
  const auto invalid = utf8::find_invalid(text.begin(), text.end());
  return std::min<size_t>(invalid - text.begin(), text.find('\0'));
}

// Overwrites comments with spaces, so that all other bytes keep their positions.
std::string without_comments(const std::string& text, Comments comments) {
  std::string out = text;
  if (comments.pattern == nullptr) return out;
  const RE2 pattern(std::string("(?m)") + comments.pattern, RE2::Latin1);
  re2::StringPiece match[2];
  for (size_t at = 0; pattern.Match(text, at, text.size(), RE2::UNANCHORED, match, 2);) {
    at = match[0].data() + match[0].size() - text.data();
    if (match[1].empty()) continue;
    std::fill_n(out.begin() + (match[1].data() - text.data()), match[1].size(), ' ');
  }
  return out;
}

}  // namespace

absl::StatusOr<std::string> decode_text(std::string_view bytes, std::string_view file,
                                        Comments comments, int* bad_line) {
  if (bytes.starts_with(kByteOrderMark)) bytes.remove_prefix(kByteOrderMark.size());
  // CR CR LF is a CRLF file that was converted twice.
  std::string text = absl::StrReplaceAll({bytes.data(), bytes.size()},
                                         {{"\r\r\n", "\n"}, {"\r\n", "\n"}, {"\r", "\n"}});
  if (first_unreadable(text) == text.size()) return text;
  const size_t at = first_unreadable(without_comments(text, comments));
  if (at == text.size()) return text;
  const int line = 1 + static_cast<int>(std::ranges::count(text | std::views::take(at), '\n'));
  if (bad_line != nullptr) *bad_line = line;
  return absl::InvalidArgumentError(absl::StrCat(
      std::string(file), ", line ", line, ": ",
      text[at] == '\0' ? "holds zero bytes, as in UTF-16 or after a crash" : "not UTF-8",
      "; save it as UTF-8"));
}

std::vector<std::string_view> split_lines(std::string_view text) {
  std::vector<std::string_view> out;
  for (const auto line : std::views::split(text, '\n')) out.emplace_back(line);
  if (text.ends_with('\n')) out.pop_back();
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
