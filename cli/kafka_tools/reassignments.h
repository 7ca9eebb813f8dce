// The requests that kafka-reassign-partitions makes.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/kafka_tools/framework/setting.h"

namespace barnabas::cli::kafka_tools {

using Assignments = std::map<TopicPartition, std::vector<int32_t>>;

struct ActiveReassignment {
  std::vector<int32_t> replicas;
  std::vector<int32_t> adding;
  std::vector<int32_t> removing;
};
using ActiveReassignments = std::map<TopicPartition, ActiveReassignment>;

Result<ActiveReassignments> active_reassignments(WireCluster& cluster, int32_t timeout_ms = 30'000);

// Leaves out topics that do not exist.
Result<Assignments> current_assignments(WireCluster& cluster, const std::set<std::string>& topics);

// Empty replicas cancel a move. Returns the error message of each partition that was refused.
Result<std::map<TopicPartition, std::string>> alter_reassignments(WireCluster& cluster,
                                                                  const Assignments& targets,
                                                                  bool allow_factor_change);

// Throttles the active moves and those from `current` to `targets`.
Result<void> set_throttles(WireCluster& cluster, const ActiveReassignments& active,
                           const Assignments& current, const Assignments& targets, int64_t rate);
Result<void> set_log_dir_throttles(WireCluster& cluster, const std::set<int32_t>& brokers,
                                   int64_t rate);
Result<void> clear_throttles(WireCluster& cluster, const std::set<int32_t>& brokers,
                             const std::set<std::string>& topics);

}  // namespace barnabas::cli::kafka_tools
