// Finds the transactions that are open in partitions, and tells which of them hang: no coordinator
// will ever write their marker.

#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "client/kafka_admin/transaction_port.h"

namespace barnabas::client {

struct OpenTransaction {
  TopicPartition partition;
  ProducerView producer;
  std::optional<TransactionView> owner = {};  // the transactional id that has this producer id

  bool hanging() const { return !owner.has_value() || !owner->partitions.contains(partition); }
};

struct OpenTransactions {
  std::vector<OpenTransaction> open;              // ordered by partition, then by first offset
  std::map<TopicPartition, ErrorCode> unchecked;  // with the error code
};

// Reads the replicas on `broker`, or else the leaders.
Result<OpenTransactions> find_open_transactions(TransactionPort& port,
                                                const std::set<TopicPartition>& partitions,
                                                std::optional<int32_t> broker = {});

}  // namespace barnabas::client
