#include "cli/kafka_tools/framework/offsets.h"

#include <absl/strings/str_cat.h>

#include <set>

namespace barnabas::cli::kafka_tools {

Result<std::vector<TopicPartition>> partitions_of(WireCluster& cluster, const std::string& topic) {
  const auto found = cluster.partitions({topic});
  if (!found) {
    const auto code = found.error().error_code;
    if (code == ErrorCode::kNone) return found.error();
    return tool_error(absl::StrCat("topic ", topic, ": ", sentence(code, std::nullopt)));
  }
  std::vector<TopicPartition> out;
  for (const int32_t index : found.value().at(topic)) out.push_back({topic, index});
  return out;
}

Result<std::map<TopicPartition, int32_t>> leaders_of(
    WireCluster& cluster, const std::vector<TopicPartition>& partitions) {
  std::set<std::string> topics;
  for (const TopicPartition& id : partitions) topics.insert(id.topic);
  TRY(cluster.pool().refresh(topics, "find leaders"));
  std::map<TopicPartition, int32_t> out;
  for (const TopicPartition& id : partitions) {
    if (const auto leader = cluster.pool().leader_of(id)) out[id] = *leader;
  }
  return out;
}

Result<std::map<TopicPartition, OffsetAnswer>> list_offsets(
    WireCluster& cluster, const std::vector<TopicPartition>& partitions, int64_t when) {
  TRY_ASSIGN(auto found, cluster.offsets_at({partitions.begin(), partitions.end()}, when));
  for (const TopicPartition& id : partitions) {
    const auto code = found[id].code;
    if (code == ErrorCode::kNone) continue;
    const std::string name = absl::StrCat(id.topic, "-", id.partition);
    const auto leader = cluster.pool().leader_of(id);
    if (!leader) return tool_error(absl::StrCat("partition ", name, " does not exist"));
    if (*leader < 0) {
      return tool_error(absl::StrCat("partition ", name, " has no leader"));
    }
    return tool_error(
        absl::StrCat("the offsets of ", name, " cannot be read: ", sentence(code, std::nullopt)));
  }
  return found;
}

}  // namespace barnabas::cli::kafka_tools
