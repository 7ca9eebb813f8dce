// The settings of the memory budget, which brokers and controllers read alike.

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace barnabas {

class ConfigReader;
class MemoryBudget;

inline constexpr char kClientMemoryKey[] = "client.memory.max.bytes";
inline constexpr char kUserMemoryKey[] = "client.memory.per.user.max.bytes";

struct MemoryConfig {
  int64_t node_bytes = -1;  // -1: half of process_memory_limit()
  int64_t user_bytes = -1;  // -1: the default of the node's role
  friend bool operator==(const MemoryConfig&, const MemoryConfig&) = default;
};

// The defaults of a user's share.
inline constexpr size_t kBrokerUserBytes = size_t{256} << 20;
inline constexpr size_t kControllerUserBytes = size_t{64} << 20;

inline bool is_memory_key(std::string_view key) {
  return key == kClientMemoryKey || key == kUserMemoryKey;
}
MemoryConfig read_memory_config(ConfigReader& reader);
std::shared_ptr<MemoryBudget> make_memory_budget(const MemoryConfig& config,
                                                 size_t default_user_bytes);

// The least of the machine's memory and the limits of this process's cgroup and its parents.
// `root` stands for "/".
size_t process_memory_limit(const std::string& root = "");

}  // namespace barnabas
