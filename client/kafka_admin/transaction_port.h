// The transaction APIs of brokers, in plain values. Errors are reported as in cluster_port.h.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/kafka_admin/cluster_port.h"

namespace barnabas::client {

struct TransactionFilter {
  std::vector<std::string> states = {};     // empty: any
  std::vector<int64_t> producer_ids = {};   // empty: any
  int64_t longer_than_ms = -1;              // since the start of the last transaction; -1: any
  std::optional<std::string> pattern = {};  // a regular expression for the whole id
};

struct TransactionListing {
  std::string id;
  int64_t producer_id = -1;
  std::string state;  // "Ongoing", "CompleteCommit", ...
  int32_t coordinator = -1;
};

struct TransactionView {
  std::string id = {};
  ErrorCode code = ErrorCode::kNone;
  std::string message = {};
  std::string state = {};
  int32_t coordinator = -1;
  int64_t producer_id = -1;
  int32_t producer_epoch = -1;
  int32_t timeout_ms = -1;
  int64_t start_ms = -1;                     // since 1970; -1: no transaction has begun
  std::set<TopicPartition> partitions = {};  // those that still await a marker

  bool is_open() const { return state == "Ongoing" || state.starts_with("Prepare"); }
};

// A producer as one partition knows it.
struct ProducerView {
  int64_t id = -1;
  int32_t epoch = -1;
  int32_t coordinator_epoch = -1;  // of its last marker
  int32_t last_sequence = -1;
  int64_t last_timestamp_ms = -1;
  int64_t transaction_start = -1;  // the first offset of its open transaction; -1: none
};

struct PartitionProducers {
  ErrorCode code = ErrorCode::kNone;
  std::vector<ProducerView> producers;
};
using ProducersByPartition = std::map<TopicPartition, PartitionProducers>;

class TransactionPort {
 public:
  virtual ~TransactionPort() = default;

  // Ordered by id. A problem if a coordinator is missing, so the list is never partial.
  virtual Result<std::vector<TransactionListing>> list(const TransactionFilter& filter) = 0;
  // Has an entry for each id.
  virtual Result<std::map<std::string, TransactionView>> describe(
      const std::set<std::string>& ids) = 0;
  // The partitions of `topic` or of all topics; with `broker`, those that have a replica there.
  virtual Result<std::set<TopicPartition>> partitions(const std::optional<std::string>& topic,
                                                      std::optional<int32_t> broker) = 0;
  // From the replicas on `broker`, or else from the leaders.
  virtual Result<ProducersByPartition> producers(const std::set<TopicPartition>& partitions,
                                                 std::optional<int32_t> broker) = 0;
  // Bumps the id's epoch, which aborts its open transaction. Creates the id if it does not exist.
  virtual Result<void> fence(const std::string& id, int32_t transaction_timeout_ms) = 0;
  // Writes an abort marker without the coordinator's knowledge.
  virtual Result<void> write_abort_marker(const TopicPartition& partition,
                                          const ProducerView& producer) = 0;
};

}  // namespace barnabas::client
