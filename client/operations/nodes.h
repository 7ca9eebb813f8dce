// Starts and cancels the drain or the decommission of brokers. Nothing here waits for the end.

#pragma once

#include <string>

#include "client/operations/move_requests.h"

namespace barnabas::client {

// Returns the number of partitions that the broker still leads.
Result<int32_t> drain_broker(AdminClient& client, int32_t broker, bool undo,
                             const std::string& tried);

Result<proto::DecommissionBrokersAnswer> decommission_brokers(
    const MoveRequests& requests, const proto::DecommissionBrokersRequest& asked,
    const std::string& tried);

}  // namespace barnabas::client
