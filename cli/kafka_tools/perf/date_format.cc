#include "cli/kafka_tools/perf/date_format.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_format.h>
#include <time.h>

#include <algorithm>
#include <optional>

namespace barnabas::cli::kafka_tools {
namespace {

// The text for `width` times `letter`.
std::optional<std::string> date_field(char letter, int width, const tm& parts, int milliseconds) {
  const auto number = [width](int value) { return absl::StrFormat("%0*d", width, value); };
  const auto text = [&parts](const char* format) {
    char buffer[64];
    return std::string(buffer, strftime(buffer, sizeof buffer, format, &parts));
  };
  switch (letter) {
    case 'y':
      return number(width == 2 ? parts.tm_year % 100 : parts.tm_year + 1900);
    case 'M':
      return width < 3 ? number(parts.tm_mon + 1) : text(width == 3 ? "%b" : "%B");
    case 'd':
      return number(parts.tm_mday);
    case 'D':
      return number(parts.tm_yday + 1);
    case 'E':
      return text(width < 4 ? "%a" : "%A");
    case 'u':
      return number((parts.tm_wday + 6) % 7 + 1);
    case 'a':
      return text("%p");
    case 'H':
      return number(parts.tm_hour);
    case 'k':
      return number((parts.tm_hour + 23) % 24 + 1);
    case 'K':
      return number(parts.tm_hour % 12);
    case 'h':
      return number((parts.tm_hour + 11) % 12 + 1);
    case 'm':
      return number(parts.tm_min);
    case 's':
      return number(parts.tm_sec);
    case 'S':
      return number(milliseconds);
    case 'z':
      return text("%Z");
    case 'Z':
      return text("%z");
    case 'X':
      if (parts.tm_gmtoff == 0) return "Z";
      return width < 3 ? text("%z").substr(0, width == 1 ? 3 : 5) : text("%z").insert(3, ":");
    default:
      return std::nullopt;
  }
}

}  // namespace

Result<std::string> format_date(std::string_view pattern, WallTime time) {
  const int64_t ms = time.time_since_epoch().count();
  const time_t seconds = ms / 1000;
  tm parts{};
  localtime_r(&seconds, &parts);
  std::string out;
  bool quoted = false;
  for (size_t at = 0; at < pattern.size();) {
    const char letter = pattern[at];
    if (pattern.substr(at).starts_with("''")) {
      out += letter;
      at += 2;
    } else if (letter == '\'') {
      quoted = !quoted;
      ++at;
    } else if (quoted || !absl::ascii_isalpha(static_cast<unsigned char>(letter))) {
      out += pattern[at++];
    } else {
      const size_t end = std::min(pattern.find_first_not_of(letter, at), pattern.size());
      const auto field =
          date_field(letter, static_cast<int>(end - at), parts, static_cast<int>(ms % 1000));
      if (!field.has_value()) {
        return input_error(absl::StrFormat("Illegal pattern character '%c'", letter));
      }
      out += *field;
      at = end;
    }
  }
  if (quoted) return input_error("Unterminated quote");
  return out;
}

}  // namespace barnabas::cli::kafka_tools
