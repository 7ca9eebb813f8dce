// How many cores this process can keep busy, for sizing thread pools.

#pragma once

#include <optional>
#include <string>

namespace barnabas {

// The lowest CPU quota of this process's cgroup (v1 or v2) and its visible ancestors, rounded up to
// whole cores. Nothing: no quota. `root` is put before every path that is read.
std::optional<int> cgroup_cpu_quota(const std::string& root = "");

// The cores of the affinity mask, limited by the quota. At least 1.
int usable_cores();

}  // namespace barnabas
