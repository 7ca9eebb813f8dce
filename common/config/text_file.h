// Turns the bytes of a user's file into text. Also trims the invisible characters that come along
// when text is copied from a web page.

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <string_view>
#include <vector>

namespace barnabas {

inline constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

// The comments of a file format, as an RE2 pattern over bytes. Group 1 matches a comment. Other
// alternatives skip text in which no comment can start, such as a string.
struct Comments {
  const char* pattern = nullptr;
};

inline constexpr Comments kHashComments = {R"((?:^|\s)(#.*))"};
inline constexpr Comments kSlashComments = {
    R"("(?:\\.|[^"\n])*"?|'(?:\\.|[^'\n])*'?|(//.*|/\*(?s:.*?)(?:\*/|\z)))"};

// Reads UTF-8. Drops a byte order mark, and turns every line end into LF. A comment may hold any
// bytes, and keeps them. An error is "FILE, line N: ...", and sets `bad_line` to N.
absl::StatusOr<std::string> decode_text(std::string_view bytes, std::string_view file,
                                        Comments comments = {}, int* bad_line = nullptr);

// Splits the result of decode_text().
std::vector<std::string_view> split_lines(std::string_view text);

// These remove spaces, tabs, form feeds, and Unicode's no-break and zero-width spaces.
std::string_view without_leading_blanks(std::string_view text);
std::string_view without_trailing_blanks(std::string_view text);

}  // namespace barnabas
