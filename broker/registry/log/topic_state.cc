#include "broker/registry/log/topic_state.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "broker/partition/partitions.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::registry {
namespace {

using metadata::kSchemasTopic;

std::string why_unfit(const metadata::TopicImage& topic, const metadata::TopicSettings& settings,
                      metadata::SchemasOwner owner) {
  // Partitions that were added to our own topic stay empty.
  if (topic.partitions.size() != 1 && owner != metadata::SchemasOwner::kBuiltIn) {
    return absl::StrCat(kSchemasTopic, " has ", topic.partitions.size(),
                        " partitions, and needs one. Export its schemas, and delete the topic");
  }
  if (settings.compacted && !settings.deletes) return "";
  return absl::StrCat("retention would delete schemas. Run: barnabas config set --topic ",
                      kSchemasTopic, " cleanup.policy=compact");
}

std::string risk_of(const metadata::Image& image, const metadata::PartitionImage& partition,
                    const metadata::TopicSettings& settings, int32_t replication) {
  if (settings.deletes) return "_schemas has cleanup.policy=delete";
  if (settings.unclean_leader_election) return "_schemas has unclean.leader.election.enable=true";
  if (settings.durability != metadata::Durability::kDurable) {
    return "_schemas has acks.durability=replicated";
  }
  const auto brokers = std::ranges::count_if(
      image.brokers(), [](const auto& one) { return !one.second.decommissioning; });
  const auto wanted = std::min<int64_t>(replication, brokers);
  if (std::ssize(partition.replicas) >= wanted) return "";
  return absl::StrCat("_schemas has ", partition.replicas.size(), " of the ", wanted,
                      " replicas that schema.registry.topic.replication.factor asks for");
}

}  // namespace

TopicState topic_state(const metadata::Image& image, const std::string& listener,
                       int32_t replication) {
  TopicState state;
  state.is_known = image.index() > LogIndex{0};
  const metadata::TopicImage* topic = image.topic_by_name(kSchemasTopic);
  if (topic == nullptr || topic->partitions.empty()) return state;
  const metadata::PartitionImage& partition = topic->partitions[0];
  state.id = topic->id;
  state.leader = partition.leader;
  state.epoch = partition.leader_epoch;
  if (const metadata::BrokerImage* leader = image.broker(partition.leader)) {
    state.leader_address = partition::endpoint_of(*leader, listener);
  }
  const metadata::TopicSettings settings =
      metadata::topic_settings(image, kSchemasTopic, partition.leader);
  state.owner = metadata::schemas_owner(image);
  state.max_batch_bytes =
      static_cast<size_t>(std::min<int64_t>(settings.max_message_bytes, settings.segment_bytes));
  state.tombstone_life =
      std::chrono::milliseconds(std::min<int64_t>(settings.delete_retention_ms, INT32_MAX));
  state.unfit = why_unfit(*topic, settings, state.owner);
  state.is_mirrored = partition.is_mirrored();
  state.is_copy = static_cast<bool>(partition.mirror);
  if (state.is_mirrored) {
    state.unfit = absl::StrCat(kSchemasTopic, ": ", metadata::why_read_only(*partition.mirror));
  }
  state.risk = risk_of(image, partition, settings, replication);
  return state;
}

}  // namespace barnabas::registry
