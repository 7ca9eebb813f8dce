// Splits an unfinished command line as a shell would, without expanding anything, and quotes the
// rest of its last word.

#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas::cli {

struct ShellLine {
  std::vector<std::string> words;  // unquoted; the last one is unfinished and may be empty
  char open_quote = 0;             // ' or " if the line ends inside quotes
  bool open_backslash = false;     // the line ends with a backslash that escapes nothing yet
};

ShellLine split_shell_line(std::string_view line);

// The text to type in bash so that the last word of `line` continues with `rest`. Nothing if `rest`
// cannot be written inside the quotes that are open.
std::optional<std::string> quote_continuation(const ShellLine& line, std::string_view rest);

}  // namespace barnabas::cli
