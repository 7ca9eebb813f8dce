#include "controller/decide/deferred_elections.h"

#include <utility>

#include "controller/decide/rules/partition_sweep.h"

namespace barnabas::controller {

void DeferredElections::list_candidates(const metadata::Image& image) {
  if (std::exchange(listed_at_, image.index()) == image.index()) return;
  candidates_.clear();
  const auto eligibility = eligibility_in(image);
  for (const auto& [name, topic] : image.topics_by_name()) {
    PartitionIndex index{0};
    for (const metadata::PartitionImage& partition : image.topic(topic)->partitions) {
      // The topic's settings take long to read, and do not decide whether a leader may stay.
      const PartitionRules rules{.durability_wanted = partition.durability_wanted,
                                 .eligibility = eligibility};
      if (!needs_no_repair(partition, rules)) candidates_.push_back({topic, index});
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
