// The records that change a mirror and its partitions.
#pragma once

#include "controller/decide/rules/decided.h"
#include "metadata/default_layers.h"
#include "metadata/mirrors.h"
#include "metadata/records.h"

namespace barnabas::controller {

inline Failure unknown_mirror(const std::string& name) {
  return {ErrorCode::kResourceNotFound,
          "Mirror '" + name.substr(0, metadata::kMaxMirrorNameBytes) + "' does not exist."};
}

inline void store_mirror(const metadata::Image& image, const metadata::MirrorLink& link,
                         proto::Decision& decision) {
  const metadata::ConfigMap& stored =
      metadata::configs_of(image.all_configs(), metadata::ResourceType::kMirror, link.name);
  const metadata::ConfigMap values = metadata::values_of(link);
  for (const auto& [key, value] : stored) {
    if (!values.contains(key)) add_config(decision, proto::RESOURCE_MIRROR, link.name, key);
  }
  for (const auto& [key, value] : values) {
    if (stored.contains(key) && stored.at(key) == value) continue;
    add_config(decision, proto::RESOURCE_MIRROR, link.name, key).set_value(value);
  }
}

// Sets the state of one partition. `next.version` is the one that it replaces, or -1.
inline proto::PartitionChange& set_mirror_state(const metadata::TopicImage& topic, size_t index,
                                                metadata::MirrorState next,
                                                proto::Decision& decision) {
  ++next.version;
  proto::PartitionChange& change = *decision.add_records()->mutable_partition_change();
  change.set_topic_id(topic.id.bytes());
  change.set_index(static_cast<int32_t>(index));
  change.set_partition_epoch(topic.partitions[index].partition_epoch.next().value());
  *change.mutable_mirror() = metadata::mirror_record(next);
  return change;
}

// Ends the leader epoch, and with it every append under way. An election would do that anyway.
inline void end_leader_epoch(const metadata::PartitionImage& now, proto::PartitionChange& change) {
  if (now.leader == kNoBroker) return;
  change.set_leader(now.leader.value());
  change.set_leader_epoch(now.leader_epoch.next().value());
}

}  // namespace barnabas::controller
