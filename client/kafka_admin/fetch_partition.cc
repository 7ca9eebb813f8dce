#include "client/kafka_admin/fetch_partition.h"

#include <chrono>

#include "common/status.h"

namespace barnabas::client {
namespace {

constexpr int32_t kStoreWaitMs = 500;  // of each repeated fetch
constexpr int kMaxStoreWaits = 10;

absl::StatusOr<FetchedBatches> fetch_once(Connection& leader, const FetchTarget& target,
                                          const FetchOptions& options, Deadline deadline) {
  constexpr int16_t kFetchByName = 12;  // the newest version that names topics by name
  ASSIGN_OR_RETURN(const auto response,
                   leader.call<kafka::FetchResponse>(fetch_request({&target, 1}, options), deadline,
                                                     kFetchByName));
  const auto& topics = response.body.responses;
  if (topics.empty() || topics[0].partitions.empty())
    return FetchedBatches{error_of(response.body), ""};
  const auto& data = topics[0].partitions[0];
  FetchedBatches fetched = batches_in(data, options.isolation);
  const int64_t readable_end = options.isolation == Isolation::kReadCommitted
                                   ? data.last_stable_offset
                                   : data.high_watermark;
  if (fetched.code == ErrorCode::kNone && fetched.batches.empty() && target.offset < readable_end) {
    fetched.code = kRecordsNotReady;
  }
  return fetched;
}

}  // namespace

absl::StatusOr<FetchedBatches> fetch_partition(Connection& leader, const TopicPartition& partition,
                                               int64_t offset, int32_t max_bytes, Deadline deadline,
                                               Isolation isolation, bool waits_for_store) {
  const FetchTarget target{partition, offset, max_bytes};
  FetchOptions options{isolation};
  for (int waits = 0;; ++waits) {
    ASSIGN_OR_RETURN(FetchedBatches fetched, fetch_once(leader, target, options, deadline));
    if (fetched.code != kRecordsNotReady || !waits_for_store || waits == kMaxStoreWaits) {
      return fetched;
    }
    // The caller keeps time for its other requests.
    const auto left = deadline - std::chrono::steady_clock::now();
    if (left < 2 * std::chrono::milliseconds(kStoreWaitMs)) return fetched;
    options.min_bytes = 1;
    options.max_wait_ms = kStoreWaitMs;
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
