#include "controller/decide/deferred_elections.h"

#include <utility>

#include "controller/decide/rules/partition_sweep.h"

namespace barnabas::controller {

void DeferredElections::list_candidates(const metadata::Image& image) {
  if (std::exchange(listed_at_, image.index()) == image.index()) return;
  candidates_.clear();
  for (const auto& [name, topic] : image.topics_by_name()) {
    PartitionIndex index{0};
    for (const metadata::PartitionImage& partition : image.topic(topic)->partitions) {
      const metadata::BrokerImage* leader = image.broker(partition.leader);
      if (leader == nullptr || leader->avoids_leading() || partition.is_moving()) {
        candidates_.push_back({topic, index});
      }
      index = index.next();
    }
  }
}

proto::Decision DeferredElections::decide(const metadata::Image& image, BrokerId heard,
                                          const Limits& limits) {
  proto::Decision decision;
  const metadata::BrokerImage& broker = *image.broker(heard);
  if (!broker.may_lead()) return decision;
  list_candidates(image);
  const auto eligibility = eligibility_in(image);
  PartitionSweep sweep(image, eligibility, limits.max_changes, decision);
  for (const metadata::TopicPartition& id : candidates_) {
    if (image.partition(id)->has_replica(heard) && !sweep.repair(id)) break;
  }
  if (!sweep.complete()) {
    decision.mutable_unfinished()->set_fence_broker(heard.value());
    decision.mutable_unfinished()->set_broker_epoch(broker.epoch.value());
  }
  return decision;
}

}  // namespace barnabas::controller
