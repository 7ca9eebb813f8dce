#include "common/limits/memory_config.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <vector>

#include "common/config/config_reader.h"
#include "common/limits/memory_budget.h"

namespace barnabas {
namespace {

// A smaller budget or share would refuse ordinary clients.
constexpr int64_t kLeastNodeBytes = int64_t{32} << 20;
constexpr int64_t kLeastUserBytes = int64_t{8} << 20;
// Of the budget, and so a quarter of the connections' part.
constexpr size_t kBrokerUserFraction = 8;

void check_memory_bytes(ConfigReader& reader, const ConfigKey& key, int64_t bytes, int64_t least) {
  if (bytes >= 0 && bytes < least) {
    reader.fail(key.name,
                absl::StrCat(bytes, " bytes are too few; use -1, or ", least, " or more"));
  }
}

// In a container, the mount may begin anywhere on the way from `group` to the root.
size_t cgroup_limit(const std::string& mount, std::string group, const char* file) {
  size_t least = SIZE_MAX;
  for (;;) {
    size_t bytes = 0;
    if (std::ifstream(absl::StrCat(mount, group, "/", file)) >> bytes)
      least = std::min(least, bytes);
    const size_t slash = group.rfind('/');
    if (slash == std::string::npos) return least;
    group.resize(slash);
  }
}

size_t node_budget_bytes(const MemoryConfig& config, size_t memory) {
  return config.node_bytes < 0 ? std::max<size_t>(memory / 2, kLeastNodeBytes)
                               : static_cast<size_t>(config.node_bytes);
}

std::shared_ptr<MemoryBudget> make_budget(const MemoryConfig& config, size_t node_bytes,
                                          size_t default_user_bytes) {
  return std::make_shared<MemoryBudget>(node_bytes, config.user_bytes < 0
                                                        ? default_user_bytes
                                                        : static_cast<size_t>(config.user_bytes));
}

}  // namespace

bool is_memory_key(std::string_view key) { return declares_key<MemoryConfig>(key); }

MemoryConfig read_memory_config(ConfigReader& reader) {
  MemoryConfig config;
  reader.read_all(config);
  check_memory_bytes(reader, MemoryConfig::node_bytes_row, config.node_bytes, kLeastNodeBytes);
  check_memory_bytes(reader, MemoryConfig::user_bytes_row, config.user_bytes, kLeastUserBytes);
  return config;
}

std::shared_ptr<MemoryBudget> make_broker_budget(const MemoryConfig& config, size_t memory) {
  const size_t node = node_budget_bytes(config, memory);
  return make_budget(config, node, std::max(kBrokerUserBytes, node / kBrokerUserFraction));
}

std::shared_ptr<MemoryBudget> make_controller_budget(const MemoryConfig& config, size_t memory) {
  return make_budget(config, node_budget_bytes(config, memory), kControllerUserBytes);
}

size_t process_memory_limit(const std::string& root) {
  auto least = static_cast<size_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {  // ID:CONTROLLERS:PATH
    const std::vector<std::string> fields = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (fields.size() != 3) continue;
    if (fields[1].empty()) {
      least = std::min(least, cgroup_limit(root + "/sys/fs/cgroup", fields[2], "memory.max"));
    } else if (fields[1].find("memory") != std::string::npos) {
      least = std::min(
          least, cgroup_limit(root + "/sys/fs/cgroup/memory", fields[2], "memory.limit_in_bytes"));
    }
  }
  return least;
}

}  // namespace barnabas
