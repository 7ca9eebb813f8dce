// Decommissioning. The request only marks the brokers. The mover then plans their moves, a batch at
// a time, and removes each broker once it has no replica.
//
//   registered --request--> decommissioning --no replica left--> retired
//        ^---------cancel--------'

#pragma once

#include <cstddef>

#include "controller/brokers/storage_usage.h"
#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

// Refuses, and names partitions, unless every replica has somewhere to go.
DecidedOrRefused<proto::DecommissionBrokersAnswer> decide_decommission(
    const metadata::Image& image, const StorageUsage& usage,
    const proto::DecommissionBrokersRequest& request, const Limits& limits);

// Queues at most `max_moves` moves off the decommissioning brokers.
proto::Decision decide_evacuation(const metadata::Image& image, const StorageUsage& usage,
                                  size_t max_moves);

// Unregisters a decommissioning broker that has no replica, and bars its directory from registering
// again. Empty if that is not possible yet.
proto::Decision decide_retirement(const metadata::Image& image, BrokerId id);

}  // namespace barnabas::controller
