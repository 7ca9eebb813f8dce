#include "controller/decide/preferred_election.h"

#include "controller/decide/rules/partition_sweep.h"

namespace barnabas::controller {

using metadata::PartitionImage;
using metadata::TopicPartition;

bool prefers_another_leader(const metadata::Image& image, const PartitionImage& partition) {
  const BrokerId preferred = partition.replicas.front();
  if (partition.leader == preferred || !partition.is_in_sync(preferred)) return false;
  if (partition.is_unconfirmed(preferred)) return false;
  const BrokerEligibility eligibility = eligibility_in(image)(preferred);
  return eligibility.may_lead && !eligibility.draining &&
         !eligibility.broker->is_demoted(partition);
}

bool prefers_another_leader(const metadata::Image& image, const TopicPartition& id) {
  const PartitionImage* partition = image.partition(id);
  return partition != nullptr && prefers_another_leader(image, *partition);
}

proto::Decision decide_preferred_election(const metadata::Image& image,
                                          const std::set<TopicPartition>& candidates,
                                          const Limits& limits) {
  proto::Decision decision;
  const auto eligibility = eligibility_in(image);
  PartitionSweep sweep(image, eligibility, limits.max_preferred_elections, decision);
  PartitionIntent intent;
  intent.prefer = true;
  for (const TopicPartition& id : candidates) {
    if (prefers_another_leader(image, id) && !sweep.add(id, intent)) break;
  }
  return decision;
}

}  // namespace barnabas::controller
