#include "schema/json/one_line.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <nlohmann/json.hpp>

#include "schema/limits.h"

namespace barnabas::schema::json {

absl::StatusOr<std::string> on_one_line(std::string_view text) {
  // nlohmann/json takes a zero byte for the end of the text, and skips a byte order mark.
  if (text.find('\0') != std::string_view::npos || !nlohmann::json::accept(text)) {
    return absl::InvalidArgumentError("invalid JSON");
  }
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  std::string out;
  int depth = 0;
  bool is_in_string = false, is_escaped = false;
  for (const char c : text) {
    if (is_in_string) {
      is_in_string = is_escaped || c != '"';
      is_escaped = !is_escaped && c == '\\';
    } else if (absl::ascii_isspace(c)) {
      continue;
    } else if (c == '[' || c == '{') {
      if (++depth > kMaxDepth) {
        return absl::ResourceExhaustedError(
            absl::StrCat("the JSON is nested more than ", kMaxDepth, " levels deep"));
      }
    } else {
      depth -= c == ']' || c == '}' ? 1 : 0;
      is_in_string = c == '"';
    }
    out += c;
  }
  return out;
}

}  // namespace barnabas::schema::json
