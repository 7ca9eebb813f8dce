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

// Without a leader no epoch is needed, because every election starts one.
bool needs_leader_epoch(const PartitionImage& partition, BrokerId broker,
                        const proto::OfflineReplica& replica) {
  return replica.has_closed_in_epoch() && partition.has_replica(broker) &&
         partition.leader != kNoBroker &&
         partition.leader_epoch.value() == replica.closed_in_epoch();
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
  std::set<TopicPartition> seen;
  for (const proto::OfflineReplica& replica : replicas) {
    const absl::StatusOr<Uuid> topic = Uuid::from_bytes(replica.topic_id());
    if (!topic.ok()) continue;
    const TopicPartition id{*topic, PartitionIndex{replica.index()}};
    const PartitionImage* now = image.partition(id);
    if (now == nullptr) continue;
    PartitionIntent intent;
    if (!now->is_only_copy(who.broker) && counts(*now, who.broker)) {
      intent.distrusted = who.broker;
      // An uncleanly elected leader cannot serve. Data loss was already accepted, so elect another
      // running replica uncleanly: a new request would choose the same broken one again.
      intent.unclean = now->recovering && now->leader == who.broker;
    }
    if (needs_leader_epoch(*now, who.broker, replica)) {
      intent.placed = {who.broker, now->directory_of(who.broker), /*reopened=*/true};
    }
    if (intent == PartitionIntent()) continue;
    if (seen.insert(id).second && !sweep.add(id, intent)) break;
  }
  return decision;
}

}  // namespace barnabas::controller
