// The paths in log.dirs and cordoned.log.dirs.

#pragma once

#include <absl/status/status.h>

#include <string>
#include <string_view>
#include <vector>

namespace barnabas::broker {

// Without ".", ".." and extra slashes. Does not look at the file system.
std::string normal_path(std::string_view path);

// Refuses a directory that is listed twice, or lies inside another one.
absl::Status check_log_dirs(const std::vector<std::string>& paths);

struct Cordons {
  std::vector<bool> cordoned;        // one for each path
  std::vector<std::string> unknown;  // entries that are not in log.dirs
};
Cordons parse_cordons(const std::string& value, const std::vector<std::string>& paths);

}  // namespace barnabas::broker
