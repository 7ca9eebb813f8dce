// Asks each of some brokers once for the groups or transactions that it coordinates.

#pragma once

#include <vector>

#include "client/kafka_admin/broker_pool.h"
#include "client/kafka_admin/cluster_port.h"
#include "client/kafka_admin/transaction_port.h"

namespace barnabas::client {

Result<std::vector<GroupListing>> list_groups_on(BrokerPool& pool, const std::vector<Node>& nodes);
// Ordered by id.
Result<std::vector<TransactionListing>> list_transactions_on(BrokerPool& pool,
                                                             const std::vector<Node>& nodes,
                                                             const TransactionFilter& filter);

}  // namespace barnabas::client
