#include "controller/decide/offline_replicas.h"

#include <absl/algorithm/container.h>

#include <set>

#include "controller/decide/rules/partition_sweep.h"

namespace barnabas::controller {

using metadata::Image;
using metadata::PartitionImage;
using metadata::TopicPartition;

namespace {

bool counts(const PartitionImage& partition, BrokerId broker) {
  return partition.is_in_sync(broker) || absl::c_linear_search(partition.eligible, broker);
}

bool is_only_copy(const PartitionImage& partition, BrokerId broker) {
  return partition.replication_factor() == 1 && !partition.is_adding(broker) &&
         partition.in_sync.size() + partition.eligible.size() <= 1;
}

}  // namespace

proto::Decision decide_offline_replicas(
    const Image& image, Incarnation who,
    const google::protobuf::RepeatedPtrField<proto::OfflineReplica>& replicas,
    const Limits& limits) {
  proto::Decision decision;
  const metadata::BrokerImage* broker = image.broker(who.broker);
  if (broker == nullptr || broker->epoch != who.epoch) return decision;
  const auto eligibility = eligibility_in(image);
  PartitionSweep sweep(image, eligibility, limits.max_changes, decision);
  PartitionIntent intent;
  intent.distrusted = who.broker;
  std::set<TopicPartition> seen;
  for (const proto::OfflineReplica& replica : replicas) {
    const absl::StatusOr<Uuid> topic = Uuid::from_bytes(replica.topic_id());
    if (!topic.ok()) continue;
    const TopicPartition id{*topic, PartitionIndex{replica.index()}};
    const PartitionImage* now = image.partition(id);
    if (now == nullptr || is_only_copy(*now, who.broker) || !counts(*now, who.broker)) continue;
    // An uncleanly elected leader cannot serve. Data loss was already accepted, so elect another
    // running replica uncleanly: a new request would choose the same broken one again.
    intent.unclean = now->recovering && now->leader == who.broker;
    if (seen.insert(id).second && !sweep.add(id, intent)) break;
  }
  return decision;
}

}  // namespace barnabas::controller
