#include "controller/decide/dropped_copies.h"

#include <map>
#include <set>

#include "controller/decide/rules/partition_sweep.h"
#include "controller/decide/topics/trash.h"
#include "metadata/rules/trash.h"

namespace barnabas::controller {
namespace {

// Whether the topic has no records left once `broker` has lost its copies of `dropped`.
bool is_left_empty(const metadata::TopicImage& topic, BrokerId broker,
                   const std::set<PartitionIndex>& dropped) {
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const metadata::PartitionImage& state = topic.partitions[i];
    if (state.tier && !state.tier->is_empty()) return false;
    for (const BrokerId id : state.replicas) {
      if (id == broker && dropped.contains(PartitionIndex{static_cast<int32_t>(i)})) continue;
      if (metadata::has_whole_copy(state, id)) return false;
    }
  }
  return true;
}

}  // namespace

proto::Decision decide_dropped_copies(
    const metadata::Image& image, Incarnation who,
    const google::protobuf::RepeatedPtrField<proto::OfflineReplica>& copies, const Limits& limits) {
  proto::Decision decision;
  const metadata::BrokerImage* broker = image.broker(who.broker);
  if (broker == nullptr || broker->epoch != who.epoch) return decision;
  std::map<Uuid, std::set<PartitionIndex>> by_topic;
  for (const proto::OfflineReplica& copy : copies) {
    const metadata::TopicPartition id{Uuid::from_bytes(copy.topic_id()).value_or(Uuid()),
                                      PartitionIndex{copy.index()}};
    const metadata::PartitionImage* state = image.trashed_partition(id);
    if (state == nullptr || !metadata::has_whole_copy(*state, who.broker)) continue;
    by_topic[id.topic].insert(id.index);
  }
  const auto eligibility = eligibility_in(image);
  PartitionSweep sweep(image, eligibility, limits.max_changes, decision);
  PartitionIntent intent;
  intent.distrusted = who.broker;
  for (const auto& [topic, dropped] : by_topic) {
    const metadata::TrashedTopic& trashed = *image.trashed(topic);
    if (is_left_empty(trashed.topic, who.broker, dropped)) {
      add_purge(image, trashed, decision);
      continue;
    }
    for (const PartitionIndex index : dropped) {
      // As for an emptied directory: an unclean election must not prefer this replica.
      intent.new_directory = image.trashed_partition({topic, index})->directory_of(who.broker);
      if (!sweep.add({topic, index}, intent)) return decision;  // the broker reports the rest again
    }
  }
  return decision;
}

}  // namespace barnabas::controller
