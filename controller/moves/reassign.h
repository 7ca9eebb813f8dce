// Starts, changes and cancels partition moves. The rules for one partition are in
// decide/move_state.h.

#pragma once

#include <cstdint>
#include <vector>

#include "controller/decide/rules/decided.h"
#include "controller/decide/rules/partition_change.h"
#include "metadata/image.h"

namespace barnabas::controller {

Failure check_throttle(int64_t throttle);

// The brokers of `target` that are not replicas yet must be registered. With `queue`, a change of
// the preferred leader alone also elects it.
PartitionIntent move_intent(const metadata::Image& image, std::vector<BrokerId> target,
                            int64_t throttle, bool queue);
PartitionIntent cancel_intent(const metadata::Image& image,
                              const metadata::PartitionImage& partition);

DecidedOrRefused<proto::AlterReassignmentsAnswer> decide_alter_reassignments(
    const metadata::Image& image, const proto::AlterReassignmentsRequest& request,
    const Limits& limits);

}  // namespace barnabas::controller
