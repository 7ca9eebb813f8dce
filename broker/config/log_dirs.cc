#include "broker/config/log_dirs.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <filesystem>

#include "broker/config/config.h"

namespace barnabas::broker {

std::string normal_path(std::string_view path) {
  std::string out = std::filesystem::path(path).lexically_normal();
  while (out.size() > 1 && out.back() == '/') out.pop_back();
  return out;
}

absl::Status check_log_dirs(const std::vector<std::string>& paths) {
  if (paths.size() > BrokerConfig::kMaxLogDirectories) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a broker has at most ", BrokerConfig::kMaxLogDirectories, " log directories"));
  }
  for (const std::string& outer : paths) {
    for (const std::string& inner : paths) {
      if (&outer == &inner || !(normal_path(inner) + "/").starts_with(normal_path(outer) + "/"))
        continue;
      return absl::InvalidArgumentError(normal_path(inner) == normal_path(outer)
                                            ? absl::StrCat(outer, " is listed twice")
                                            : absl::StrCat(inner, " is inside ", outer));
    }
  }
  return absl::OkStatus();
}

Cordons parse_cordons(const std::string& value, const std::vector<std::string>& paths) {
  Cordons out{std::vector<bool>(paths.size()), {}};
  for (const absl::string_view part : absl::StrSplit(value, ',', absl::SkipWhitespace())) {
    const std::string entry(absl::StripAsciiWhitespace(part));
    const auto at = std::ranges::find(paths, normal_path(entry), normal_path);
    if (entry == "*") {
      out.cordoned.assign(paths.size(), true);
    } else if (at != paths.end()) {
      out.cordoned[static_cast<size_t>(at - paths.begin())] = true;
    } else {
      out.unknown.push_back(entry);
    }
  }
  return out;
}

}  // namespace barnabas::broker
