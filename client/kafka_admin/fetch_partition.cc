#include "client/kafka_admin/fetch_partition.h"

#include <chrono>

#include "common/status.h"
#include "kafka/messages/fetch.h"

namespace barnabas::client {
namespace {

constexpr int32_t kStoreWaitMs = 500;  // of each repeated fetch
constexpr int kMaxStoreWaits = 10;

absl::StatusOr<FetchedBatches> fetch_once(Connection& leader, const kafka::FetchRequest& request,
                                          Deadline deadline) {
  constexpr int16_t kFetchByName = 12;  // the newest version that names topics by name
  ASSIGN_OR_RETURN(const auto response,
                   leader.call<kafka::FetchResponse>(request, deadline, kFetchByName));
  const bool committed = request.isolation_level == static_cast<int8_t>(Isolation::kReadCommitted);
  const int64_t offset = request.topics[0].partitions[0].fetch_offset;
  FetchedBatches fetched{error_of(response.body), ""};
  for (const auto& each : response.body.responses) {
    for (const auto& result : each.partitions) {
      fetched.code = error_of(result);
      fetched.high_watermark = result.high_watermark;
      fetched.log_start = result.log_start_offset;
      if (fetched.code == ErrorCode::kNone && result.records.has_value())
        fetched.batches = result.records->view();
      const int64_t readable_end = committed ? result.last_stable_offset : result.high_watermark;
      if (fetched.code == ErrorCode::kNone && fetched.batches.empty() && offset < readable_end) {
        fetched.code = kRecordsNotReady;
      }
      if (!result.aborted_transactions.has_value()) continue;
      for (const auto& aborted : *result.aborted_transactions) {
        fetched.aborted.emplace(aborted.first_offset, aborted.producer_id);
      }
    }
  }
  return fetched;
}

}  // namespace

absl::StatusOr<FetchedBatches> fetch_partition(Connection& leader, const TopicPartition& partition,
                                               int64_t offset, int32_t max_bytes, Deadline deadline,
                                               Isolation isolation, bool waits_for_store) {
  kafka::FetchRequest request;
  request.min_bytes = 0;
  request.isolation_level = static_cast<int8_t>(isolation);
  auto& topic = request.topics.emplace_back();
  topic.topic = partition.topic;
  auto& wanted = topic.partitions.emplace_back();
  wanted.partition = partition.partition;
  wanted.fetch_offset = offset;
  wanted.partition_max_bytes = max_bytes;
  for (int waits = 0;; ++waits) {
    ASSIGN_OR_RETURN(FetchedBatches fetched, fetch_once(leader, request, deadline));
    if (fetched.code != kRecordsNotReady || !waits_for_store || waits == kMaxStoreWaits) {
      return fetched;
    }
    // The caller keeps time for its other requests.
    const auto left = deadline - std::chrono::steady_clock::now();
    if (left < 2 * std::chrono::milliseconds(kStoreWaitMs)) return fetched;
    request.min_bytes = 1;
    request.max_wait_ms = kStoreWaitMs;
  }
}

Result<FetchedBatches> fetch_from_leader(BrokerPool& pool, const TopicPartition& partition,
                                         int64_t offset, int32_t max_bytes,
                                         const std::string& tried, Isolation isolation) {
  FetchedBatches fetched;
  TRY_ASSIGN(fetched.code,
             pool.ask_leader(partition, tried, [&](Connection& link) -> absl::StatusOr<ErrorCode> {
               ASSIGN_OR_RETURN(fetched, fetch_partition(link, partition, offset, max_bytes,
                                                         pool.deadline(), isolation));
               return fetched.code;
             }));
  return fetched;
}

}  // namespace barnabas::client
