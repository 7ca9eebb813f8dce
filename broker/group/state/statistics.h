// The counters and sizes of a shard, for metrics.

#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "broker/group/state/group_state.h"
#include "broker/group/state/rebalance_reason.h"

namespace barnabas::group {

// Counters run from the shard's creation. Sizes are current values.
struct Statistics {
  std::array<size_t, kGroupStates> groups_by_state{};
  std::array<size_t, kGroupTypes> groups_by_type{};
  size_t members = 0;
  size_t offsets = 0;
  std::array<uint64_t, kRebalanceKinds> rebalances{};  // by RebalanceKind
  uint64_t completed_rebalances = 0;
  uint64_t offset_commits = 0;  // partitions
  uint64_t expired_offsets = 0;
  uint64_t deleted_groups = 0;
  // The consumer protocol.
  uint64_t target_assignments = 0;
  uint64_t fenced_members = 0;  // responses with FENCED_MEMBER_EPOCH
  uint64_t upgrades = 0;
  uint64_t downgrades = 0;
  uint64_t share_initialization_failures = 0;
};

}  // namespace barnabas::group
