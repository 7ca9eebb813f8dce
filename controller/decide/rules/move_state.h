// The states of one partition's move. partition_change() applies these rules in every change.
//
//   none --request--> queued --start--> running --new replicas are in the ISR--> none
//
// A cancellation is a move whose target is the original assignment, so one rule decides when any
// replica may be removed (S27).

#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <vector>

#include "metadata/values/partition_image.h"

namespace barnabas::controller {

struct MoveRequest {
  std::vector<BrokerId> target;
  std::vector<Uuid> directories;  // one for each of `target`; used for new replicas
  int64_t throttle = 0;
  bool queue = false;  // has no effect if the move is running or copies nothing
  friend bool operator==(const MoveRequest&, const MoveRequest&) = default;
};

// Replaces any earlier target. Removes no replica.
void set_move_target(metadata::PartitionImage& partition, const MoveRequest& request);

// How many replicas of the target must be in the ISR before the others are removed.
size_t in_sync_needed(const metadata::PartitionImage& partition, int32_t min_in_sync_setting);

// Removes the replicas that a running move no longer needs, and ends the move if it is complete.
// If that removes the leader, the caller must elect a new one. The ISR then has a member that may
// lead.
void advance_move(metadata::PartitionImage& partition, int32_t min_in_sync_setting,
                  absl::FunctionRef<bool(BrokerId)> may_lead);

}  // namespace barnabas::controller
