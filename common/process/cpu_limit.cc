#include "common/process/cpu_limit.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <sched.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <thread>
#include <vector>

namespace barnabas {
namespace {

bool names_cpu_controller(const std::string& list) {
  return absl::StrCat(",", list, ",").find(",cpu,") != std::string::npos;
}

// The lines of /proc/self/cgroup are ID:CONTROLLERS:PATH, with no controllers for v2.
std::optional<std::string> own_cgroup(const std::string& root, bool v2) {
  std::ifstream file(root + "/proc/self/cgroup");
  for (std::string line; std::getline(file, line);) {
    const std::vector<std::string> fields = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (fields.size() == 3 && (v2 ? fields[1].empty() : names_cpu_controller(fields[1]))) {
      return fields[2];
    }
  }
  return std::nullopt;
}

// No quota is "max" in v2, which does not parse, and -1 in v1.
std::optional<int> quota_in_cgroup(const std::string& directory, bool v2) {
  int64_t quota = 0;
  int64_t period = 0;
  if (v2) {
    std::ifstream(directory + "/cpu.max") >> quota >> period;
  } else {
    std::ifstream(directory + "/cpu.cfs_quota_us") >> quota;
    std::ifstream(directory + "/cpu.cfs_period_us") >> period;
  }
  if (quota <= 0 || period <= 0) return std::nullopt;
  return static_cast<int>(std::min<int64_t>((quota - 1) / period + 1, INT32_MAX));
}

}  // namespace

std::optional<int> cgroup_cpu_quota(const std::string& root) {
  std::optional<int> lowest;
  std::ifstream mounts(root + "/proc/self/mountinfo");
  // ID PARENT DEVICE ROOT MOUNT_POINT OPTIONS [TAGS] - TYPE SOURCE SUPER_OPTIONS
  for (std::string line; std::getline(mounts, line);) {
    const std::vector<std::string> fields = absl::StrSplit(line, ' ');
    if (fields.size() < 10) continue;
    const std::string& type = fields[fields.size() - 3];
    const bool v2 = type == "cgroup2";
    if (!v2 && (type != "cgroup" || !names_cpu_controller(fields.back()))) continue;
    const std::optional<std::string> own = own_cgroup(root, v2);
    if (!own.has_value()) continue;
    // A container may have only its own part of the hierarchy mounted.
    const std::string mounted = fields[3] == "/" ? "" : fields[3];
    std::string path = own->starts_with(mounted) ? own->substr(mounted.size()) : "";
    for (;;) {
      const std::optional<int> quota = quota_in_cgroup(absl::StrCat(root, fields[4], path), v2);
      if (quota.has_value()) lowest = std::min(*quota, lowest.value_or(*quota));
      const size_t slash = path.rfind('/');
      if (slash == std::string::npos) break;
      path.resize(slash);
    }
  }
  return lowest;
}

int usable_cores() {
  cpu_set_t mask;
  const int cores = ::sched_getaffinity(0, sizeof mask, &mask) == 0
                        ? CPU_COUNT(&mask)
                        : static_cast<int>(std::thread::hardware_concurrency());
  return std::max(1, std::min(cores, cgroup_cpu_quota().value_or(cores)));
}

}  // namespace barnabas
