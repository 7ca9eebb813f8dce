// The "simple" assignor of share groups.

#pragma once

#include <vector>

#include "broker/group/assignment/partition_set.h"

namespace barnabas::group {

inline constexpr char kShareAssignor[] = "simple";

// Assigns `partitions` to members with equal subscriptions. Each partition gets
// ceil(members / partitions) members, the sizes of the assignments differ by at most 1, and members
// keep as much of `previous` as that allows. The result is in the order of `previous`.
std::vector<PartitionSet> assign_shares(const PartitionSet& partitions,
                                        const std::vector<PartitionSet>& previous);

}  // namespace barnabas::group
