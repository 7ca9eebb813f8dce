#include "client/kafka_admin/fetch_partition.h"

#include "common/status.h"
#include "kafka/messages/fetch.h"

namespace barnabas::client {

absl::StatusOr<FetchedBatches> fetch_partition(Connection& leader, const TopicPartition& partition,
                                               int64_t offset, int32_t max_bytes, Deadline deadline,
                                               Isolation isolation) {
  constexpr int16_t kFetchByName = 12;  // the newest version that names topics by name
  kafka::FetchRequest request;
  request.min_bytes = 0;
  request.isolation_level = static_cast<int8_t>(isolation);
  auto& topic = request.topics.emplace_back();
  topic.topic = partition.topic;
  auto& wanted = topic.partitions.emplace_back();
  wanted.partition = partition.partition;
  wanted.fetch_offset = offset;
  wanted.partition_max_bytes = max_bytes;
  const auto response = leader.call<kafka::FetchResponse>(request, deadline, kFetchByName);
  if (!response.ok()) return response.status();
  FetchedBatches fetched{response->body.error_code, ""};
  for (const auto& each : response->body.responses) {
    for (const auto& result : each.partitions) {
      fetched.code = result.error_code;
      fetched.high_watermark = result.high_watermark;
      fetched.log_start = result.log_start_offset;
      if (fetched.code == 0 && result.records.has_value()) fetched.batches = result.records->view();
      if (!result.aborted_transactions.has_value()) continue;
      for (const auto& aborted : *result.aborted_transactions) {
        fetched.aborted.emplace(aborted.first_offset, aborted.producer_id);
      }
    }
  }
  return fetched;
}

Result<FetchedBatches> fetch_from_leader(BrokerPool& pool, const TopicPartition& partition,
                                         int64_t offset, int32_t max_bytes,
                                         const std::string& tried, Isolation isolation) {
  FetchedBatches fetched;
  const auto code = pool.ask_leader(partition, tried, [&](Connection& link) -> absl::StatusOr<int> {
    ASSIGN_OR_RETURN(
        fetched, fetch_partition(link, partition, offset, max_bytes, pool.deadline(), isolation));
    return fetched.code;
  });
  if (!code.ok()) return code.problem();
  fetched.code = code.value();
  return fetched;
}

}  // namespace barnabas::client
