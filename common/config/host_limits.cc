#include "common/config/host_limits.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

namespace barnabas {

absl::StatusOr<std::map<std::string, size_t>> parse_host_limits(std::string_view text) {
  std::map<std::string, size_t> limits;
  const absl::string_view list(text.data(), text.size());
  for (const absl::string_view item : absl::StrSplit(list, ',', absl::SkipWhitespace())) {
    const std::string entry(absl::StripAsciiWhitespace(item));
    const size_t colon = entry.rfind(':');  // an IPv6 address has colons of its own
    std::string host(absl::StripAsciiWhitespace(entry.substr(0, colon)));
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    int32_t count = -1;
    if (colon == std::string::npos || host.empty() || host.ends_with(':') ||
        !absl::SimpleAtoi(entry.substr(colon + 1), &count) || count < 0) {
      return absl::InvalidArgumentError(
          absl::StrCat("\"", entry, "\" is not of the form HOST:COUNT, as in 10.0.0.1:200"));
    }
    limits[host] = static_cast<size_t>(count);
  }
  return limits;
}

}  // namespace barnabas
