#include "broker/group/state/streams_commands.h"

#include "broker/group/state/group_sizes.h"

namespace barnabas::group {

size_t Topology::bytes() const {
  size_t sum = 0;
  for (const auto& [id, one] : subtopologies) {
    sum += 4 * kNameBytes + id.size() + name_bytes(one.sources) + name_bytes(one.repartition_sinks);
    for (const auto* topics : {&one.repartition_sources, &one.changelogs}) {
      for (const InternalTopicSpec& topic : *topics) {
        sum += 2 * kNameBytes + topic.name.size() + pair_bytes(topic.configs);
      }
    }
    for (const CopartitionGroup& group : one.copartition_groups) {
      sum += kNameBytes + 2 * (group.sources.size() + group.repartition_sources.size());
    }
  }
  return sum;
}

size_t offset_bytes_of(const TaskOffsets& offsets) {
  size_t sum = 0;
  for (const auto& [task, offset] : offsets) sum += kTaskOffsetBytes + task.subtopology.size();
  return sum;
}

size_t StreamsHeartbeatCommand::detail_bytes() const {
  return text_bytes(rack) + text_bytes(instance_id) + text_bytes(process_id) +
         (endpoint.has_value() ? endpoint->host.size() : 0) +
         (tags.has_value() ? pair_bytes(*tags) : 0);
}

}  // namespace barnabas::group
