// Reads text as editors save it: with a byte order mark, as UTF-16, with any line ending, and with
// the invisible characters that come along when text is copied from a web page.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace barnabas {

// Converts UTF-16 to UTF-8, and drops a byte order mark and a final Ctrl-Z. Other bytes are kept.
std::string decode_text(std::string_view bytes);

// Splits at LF, CRLF and CR.
std::vector<std::string_view> split_lines(std::string_view text);

// These remove spaces, tabs, form feeds, and Unicode's no-break and zero-width spaces.
std::string_view without_leading_blanks(std::string_view text);
std::string_view without_trailing_blanks(std::string_view text);

}  // namespace barnabas
