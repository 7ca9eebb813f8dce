// The settings of the memory budget, which brokers and controllers read alike.

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "common/setting.h"

namespace barnabas {

class ConfigReader;
class MemoryBudget;

struct MemoryConfig {
  SETTING(int64_t, node_bytes, "client.memory.max.bytes", kLong, "-1",
          "Memory that clients may make this node hold, at least 32 MiB; -1: half of its cgroup's "
          "limit or of the machine. Controllers read it too.",
          .min = -1, .max = int64_t{1} << 60);
  SETTING(int64_t, user_bytes, "client.memory.per.user.max.bytes", kLong, "-1",
          "One user's share of each part of client.memory.max.bytes, at least 8 MiB; -1: an eighth "
          "of that, or 256 MiB if that is more. Controllers read it too, and default to 64 MiB.",
          .min = -1, .max = int64_t{1} << 60);
  friend bool operator==(const MemoryConfig&, const MemoryConfig&) = default;
};

// The defaults of a user's share. A broker's grows with its budget.
inline constexpr size_t kBrokerUserBytes = size_t{256} << 20;
inline constexpr size_t kControllerUserBytes = size_t{64} << 20;

bool is_memory_key(std::string_view key);
MemoryConfig read_memory_config(ConfigReader& reader);
// `memory`: the result of process_memory_limit().
std::shared_ptr<MemoryBudget> make_broker_budget(const MemoryConfig& config, size_t memory);
std::shared_ptr<MemoryBudget> make_controller_budget(const MemoryConfig& config, size_t memory);

// The least of the machine's memory and the limits of this process's cgroup and its parents.
// `root` stands for "/".
size_t process_memory_limit(const std::string& root = "");

}  // namespace barnabas
