// Reads one replica, whether or not it leads.

#include <absl/strings/str_cat.h>

#include "client/kafka_admin/wire_cluster.h"
#include "kafka/messages/fetch.h"

namespace barnabas::client {
namespace {

constexpr int16_t kReplicaFetchVersion = 12;  // the newest that names topics by name
constexpr int32_t kReplicaFetchBytes = 4 << 20;

}  // namespace

Result<ReplicaRecords> WireCluster::read_replica(int32_t node, const TopicPartition& partition,
                                                 int64_t offset) {
  const std::string tried = absl::StrCat("read from broker ", node);
  if (pool_.nodes().empty()) {
    if (auto problem = pool_.refresh({}, tried)) return *problem;
  }
  const Result<Connection*> link = pool_.node(node, tried);
  if (!link.ok()) return link.problem();
  kafka::FetchRequest request;
  request.min_bytes = 0;
  auto& topic = request.topics.emplace_back();
  topic.topic = partition.topic;
  auto& wanted = topic.partitions.emplace_back();
  wanted.partition = partition.partition;
  wanted.fetch_offset = offset;
  wanted.partition_max_bytes = kReplicaFetchBytes;
  const auto answer =
      link.value()->call<kafka::FetchResponse>(request, pool_.deadline(), kReplicaFetchVersion);
  if (!answer.ok()) return pool_.broken(answer.status(), tried);
  ReplicaRecords found;
  found.code = answer->body.error_code;
  for (const auto& response : answer->body.responses) {
    for (const auto& one : response.partitions) {
      found = {one.error_code, one.log_start_offset, one.high_watermark,
               one.records.has_value() ? std::string(one.records->view()) : ""};
    }
  }
  return found;
}

}  // namespace barnabas::client
