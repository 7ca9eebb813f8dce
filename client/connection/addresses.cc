#include "client/connection/addresses.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

namespace barnabas::client {

std::vector<std::string> split_addresses(std::string_view list) {
  std::vector<std::string> addresses =
      absl::StrSplit(std::string(list), ',', absl::SkipWhitespace());
  for (std::string& address : addresses) {
    absl::StripAsciiWhitespace(&address);
    if (const size_t at = address.find("://"); at != std::string::npos) address.erase(0, at + 3);
    if (address.ends_with('/')) address.pop_back();
  }
  return addresses;
}

std::string normalize_addresses(std::string_view list) {
  return absl::StrJoin(split_addresses(list), ",");
}

}  // namespace barnabas::client
