#include "metadata/rules/trash.h"

#include <absl/algorithm/container.h>
#include <absl/strings/numbers.h>

#include <algorithm>
#include <optional>

#include "metadata/default_layers.h"
#include "metadata/settings/topic_settings.h"

namespace barnabas::metadata {
namespace {

std::optional<int64_t> delay_in(const ConfigMap& values, const char* key) {
  const auto found = values.find(key);
  int64_t delay = 0;
  if (found == values.end() || !absl::SimpleAtoi(found->second, &delay)) return std::nullopt;
  return delay;
}

}  // namespace

std::chrono::milliseconds grace_of(const Image& image, const std::string& topic) {
  constexpr char kBrokerKey[] = "log.segment.delete.delay.ms";
  const ConfigResources& configs = image.all_configs();
  std::optional<int64_t> delay =
      delay_in(configs_of(configs, ResourceType::kTopic, topic), "file.delete.delay.ms");
  if (!delay.has_value()) {
    for (const auto& [id, broker] : image.brokers()) {
      const ConfigMap& file =
          configs_of(configs, ResourceType::kBrokerFile, std::to_string(id.value()));
      delay = std::max(delay, delay_in(broker_defaults(configs, id, file), kBrokerKey));
    }
  }
  // Tools that copy a described topic set every key, including those that have their default.
  if (!delay.has_value() || *delay == TopicSettings().file_delete_delay_ms) return kDefaultGrace;
  return std::min(std::chrono::milliseconds(*delay), kMaxGrace);
}

std::vector<const TrashedTopic*> trashed_topics(const Image& image) {
  std::vector<const TrashedTopic*> out;
  out.reserve(image.trash().size());
  for (const auto& [id, trashed] : image.trash()) out.push_back(&trashed);
  std::ranges::stable_sort(out, {}, &TrashedTopic::index);
  return out;
}

std::vector<TopicPartition> trashed_partitions_of(const Image& image, BrokerId broker) {
  std::vector<TopicPartition> out;
  for (const auto& [id, trashed] : image.trash()) {
    const PartitionList& partitions = trashed.topic.partitions;
    for (size_t i = 0; i < partitions.size(); ++i) {
      if (!partitions[i].has_replica(broker)) continue;
      out.push_back({id, PartitionIndex{static_cast<int32_t>(i)}});
    }
  }
  return out;
}

const PartitionImage* live_or_trashed(const Image& image, const TopicPartition& id) {
  const PartitionImage* live = image.partition(id);
  return live != nullptr ? live : image.trashed_partition(id);
}

bool has_whole_copy(const PartitionImage& partition, BrokerId broker) {
  return partition.is_in_sync(broker) || absl::c_linear_search(partition.eligible, broker);
}

size_t count_lost_partitions(const Image& image, const TopicImage& topic) {
  size_t lost = 0;
  for (const PartitionImage& partition : topic.partitions) {
    const auto has_copy = [&](BrokerId id) {
      const BrokerImage* const broker = image.broker(id);
      return broker != nullptr && has_whole_copy(partition, id) && !broker->is_offline(partition);
    };
    if (absl::c_none_of(partition.replicas, has_copy)) ++lost;
  }
  return lost;
}

}  // namespace barnabas::metadata
