// The types that carry transaction requests to a partition.
//
// The first batch of a transaction in a partition is appended only if the transaction coordinator
// knows the partition, so that a marker will follow:
//
//   guard = guard_transaction(id, epoch)
//   if (guard.needs_verification) guard.stamp = <TransactionVerifier::verify()>.stamp
//   produce_transactional(batch, guard)     fails if the transaction has ended in between

#pragma once

#include <cstdint>
#include <vector>

#include "common/ids.h"
#include "kafka/errors.h"
#include "kafka/records/marker.h"

namespace barnabas::partition {

// A partition's state of one producer when its request arrived. A plain value: the partition keeps
// nothing for the guard, so it may be dropped at any time.
struct TransactionGuard {
  // NOT_LEADER_OR_FOLLOWER, INVALID_PRODUCER_EPOCH, ...: do not verify, and do not append.
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  // False: the transaction is already open in this partition.
  bool needs_verification = true;
  ProducerId producer = kNoProducerId;
  ProducerEpoch epoch{-1};
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  Offset log_end = kNoOffset;

  // ---- Set by the caller ----
  kafka::TransactionStamp stamp{};  // from the verification
  // Transaction version 2: every transaction has its own epoch, and so starts at sequence 0.
  bool version_2 = false;
  // False for a coordinator's batches, which all have base sequence 0.
  bool check_sequence = true;
};

struct MarkerArgs {
  kafka::TransactionMarker marker;
  // From version 2 on, the marker's epoch is above that of the batches that it ends (KIP-1228).
  int8_t transaction_version = 0;
  // Both optional; see kafka/extensions/transaction_order.h.
  kafka::TransactionStamp stamp{};
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
};

struct ActiveProducer {
  ProducerId id;
  ProducerEpoch epoch;
  int32_t last_sequence = -1;
  int64_t last_timestamp_ms = -1;
  int32_t coordinator_epoch = -1;
  Offset transaction_start = kNoOffset;  // first offset of its open transaction
};
struct ActiveProducers {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::vector<ActiveProducer> producers{};  // by ascending id
};

}  // namespace barnabas::partition
