#include "client/operations/partition_logs.h"

#include <algorithm>

namespace barnabas::client {

int64_t PartitionLog::bytes_on(int32_t node) const {
  for (const ReplicaLog& replica : replicas) {
    if (replica.node == node) return replica.bytes;
  }
  return -1;
}

PartitionLogs look_at_logs(ClusterPort& brokers, const std::set<TopicPartition>& partitions,
                           const std::set<TopicPartition>& tiered, bool with_sizes) {
  PartitionLogs found;
  std::set<std::string> topics;
  for (const TopicPartition& one : partitions) {
    found.logs[one];
    topics.insert(one.topic);
  }
  if (partitions.empty()) return found;
  const auto take = [&](const Result<std::map<TopicPartition, OffsetAnswer>>& answer,
                        int64_t PartitionLog::* where) {
    if (!answer) {
      found.missing = answer.error().came_back;
      return;
    }
    for (const auto& [one, offset] : answer.value()) {
      if (offset.code == ErrorCode::kNone) found.logs[one].*where = offset.offset;
    }
  };
  const auto first = brokers.offsets_at(partitions, kAtStart);
  take(first, &PartitionLog::start);
  if (!first) return found;  // nobody answers: no use in asking on
  take(brokers.offsets_at(partitions, kAtEnd), &PartitionLog::end);
  if (!tiered.empty()) take(brokers.offsets_at(tiered, kAtLocalStart), &PartitionLog::local_start);
  if (!with_sizes) return found;
  auto disks = brokers.log_dirs(topics);
  if (!disks) {
    found.missing = disks.error().came_back;
    return found;
  }
  for (const ReplicaOnDisk& replica : disks.value().replicas) {
    const auto log = found.logs.find(replica.partition);
    if (log == found.logs.end()) continue;
    log->second.replicas.push_back({replica.node, replica.bytes, replica.lag});
  }
  for (auto& [one, log] : found.logs) {
    std::ranges::sort(log.replicas, {}, &ReplicaLog::node);
  }
  return found;
}

Json logs_json(const PartitionLogs& logs) {
  Json rows = Json::array();
  for (const auto& [one, log] : logs.logs) {
    Json replicas = Json::array();
    for (const ReplicaLog& replica : log.replicas) {
      replicas.push_back({{"node", replica.node}, {"bytes", replica.bytes}, {"lag", replica.lag}});
    }
    Json row{{"topic", one.topic},
             {"partition", one.partition},
             {"start", log.start},
             {"end", log.end},
             {"replicas", std::move(replicas)}};
    if (log.local_start >= 0) row["local_start"] = log.local_start;
    rows.push_back(packed(row));
  }
  return rows;
}

}  // namespace barnabas::client
