// Asks a transaction's coordinator whether partitions belong to its ongoing transaction, or has it
// add them (KIP-890). A partition leader does this before the first batch of a transaction.

#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/executor.h"
#include "common/ids.h"
#include "common/uuid.h"
#include "kafka/errors.h"
#include "kafka/records/marker.h"

namespace barnabas::api {

class TransactionVerifier {
 public:
  struct Partition {
    std::string topic;
    int32_t index = 0;
    Uuid topic_id{};
  };
  struct Query {
    std::string transactional_id;
    ProducerId producer;
    ProducerEpoch epoch;
    bool add = false;  // transaction version 2; false: verify only
    std::vector<Partition> partitions{};
    Instant deadline{};
  };
  struct Result {
    // For each partition of the query, the coordinator's own code, or COORDINATOR_NOT_AVAILABLE if
    // it has not responded by the deadline. The caller translates them for its client.
    std::vector<kafka::ErrorCode> errors;
    // See kafka/extensions/transaction_order.h.
    kafka::TransactionStamp stamp{};
  };
  using Done = absl::AnyInvocable<void(Result)>;

  virtual ~TransactionVerifier() = default;

  // Called on `loop`. Calls `done` there exactly once, possibly before it returns. kNone: the
  // partition is durably in the transaction and will get a marker. Callers do not retry, so with
  // `add` an implementation should wait briefly for the previous transaction to complete.
  virtual void verify(Query query, Executor& loop, Done done) = 0;
};

}  // namespace barnabas::api
