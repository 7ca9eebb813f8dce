// Fetches from one partition, and does not wait for new records.
//
// A broker returns no records and no error for a tiered offset until it has read the object store.
// The fetch is then repeated for a few seconds, and ends with kRecordsNotReady.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <string>

#include "client/connection/connection.h"
#include "client/kafka_admin/broker_pool.h"
#include "client/kafka_admin/cluster_port.h"
#include "client/kafka_admin/read_requests.h"

namespace barnabas::client {

// A broker returns the first batch whole, even if it is larger than the limit.
inline constexpr int32_t kSmallFetchBytes = 16 << 10;
inline constexpr int32_t kLargeFetchBytes = 512 << 10;

inline constexpr ErrorCode kRecordsNotReady = ErrorCode::kRequestTimedOut;

absl::StatusOr<FetchedBatches> fetch_partition(Connection& leader, const TopicPartition& partition,
                                               int64_t offset, int32_t max_bytes, Deadline deadline,
                                               Isolation isolation = Isolation::kReadUncommitted,
                                               bool waits_for_store = true);
// The same, but finds the leader and follows it if it moves.
Result<FetchedBatches> fetch_from_leader(BrokerPool& pool, const TopicPartition& partition,
                                         int64_t offset, int32_t max_bytes,
                                         const std::string& tried,
                                         Isolation isolation = Isolation::kReadUncommitted);

}  // namespace barnabas::client
