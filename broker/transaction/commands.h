// The input and output of the transaction state machine: plain values without wire versions.

#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "broker/coordinator/effects.h"
#include "broker/transaction/txn_metadata.h"
#include "kafka/errors.h"
#include "kafka/records/marker.h"

namespace barnabas::transaction {

// A longer transactional id gets INVALID_REQUEST.
inline constexpr size_t kMaxTransactionalIdBytes = 2048;

// InitProducerId.
struct InitCommand {
  std::string id;
  int32_t timeout_ms = 0;
  Producer expected;             // set by a running producer that wants a new epoch (KIP-360)
  int64_t new_producer_id = -1;  // see Result::needs_producer_id
  std::string user{};            // the user that the id is charged to
};

// AddPartitionsToTxn and AddOffsetsToTxn. The caller has checked that the partitions exist.
struct AddCommand {
  enum class Mode : int8_t {
    kFromClient,  // the original protocol
    kVerify,      // a partition leader checks that the client has added the partitions
    kFromLeader,  // version 2: a partition leader adds them for the client
  };
  std::string id;
  Producer producer;
  Mode mode = Mode::kFromClient;
  PartitionSet partitions;
};

// EndTxn.
struct EndCommand {
  std::string id;
  Producer producer;
  bool commit = false;
  bool bump_epoch = false;       // version 2
  int64_t new_producer_id = -1;  // see Result::needs_producer_id
};

struct DescribeCommand {
  std::string id;
};

// An id must pass every filter that is set.
struct ListCommand {
  std::optional<std::set<State>> states;
  std::set<int64_t> producer_ids;
  int64_t older_than_ms = -1;
};

// An effect: write this marker to each partition once, and report with one MarkerReport.
struct MarkerWrite {
  std::string id;
  kafka::TransactionStamp stamp;  // of the decision; every retry has the same one
  Producer producer;
  bool commit = false;
  int8_t version = 0;
  PartitionSet partitions;
};

struct MarkerReport {
  std::string id;
  kafka::TransactionStamp stamp;
  PartitionSet failed;
  PartitionSet trashed{};  // their topics can be undeleted

  // All other partitions have the marker, or are gone for good.
  PartitionSet unmarked() const {
    PartitionSet all = failed;
    all.insert(trashed.begin(), trashed.end());
    return all;
  }
};

using Command =
    std::variant<InitCommand, AddCommand, EndCommand, DescribeCommand, ListCommand, MarkerReport>;

struct Description {
  std::string id;
  Metadata metadata;  // List omits the partitions
};

struct Result {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  // Nothing was done. Send the command again with an unused id in `new_producer_id`.
  bool needs_producer_id = false;
  Producer producer{};                   // Init and End: for the next request
  kafka::TransactionStamp stamp{};       // Add: after the previous decision, before the next
  PartitionSet missing{};                // kVerify: not in the transaction
  std::vector<Description> described{};  // Describe and List
};

struct TimedOut {
  std::string id;
  int32_t timeout_ms = 0;
};

struct Effects : coordinator::Effects<Result> {
  std::vector<MarkerWrite> markers;
  std::vector<TimedOut> timed_out;  // for the log
};

}  // namespace barnabas::transaction
