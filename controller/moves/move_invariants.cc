#include "controller/moves/move_invariants.h"

#include <absl/algorithm/container.h>

#include <algorithm>
#include <map>

#include "controller/decide/rules/partition_change.h"
#include "metadata/records.h"

namespace barnabas::controller {
namespace {

using metadata::PartitionImage;

const char* new_replica_violation(const metadata::BrokerImage* broker,
                                  const PartitionImage& before) {
  if (broker == nullptr || broker->decommissioning) {
    return "a move adds a replica on a broker that is leaving or has left";
  }
  if (!broker->may_lead()) return "a move adds a replica on a broker that is not running";
  if (before.leader == kNoBroker) return "a move starts to copy a partition that has no leader";
  return nullptr;
}

const char* target_violation(const metadata::Image& image, const PartitionImage& before,
                             const PartitionImage& after) {
  // A cancelled move returns to the original replicas, which may be fewer than its target.
  if (after.final_replicas().size() <
      std::min(before.final_replicas().size(), before.replication_factor())) {
    return "the controller lowers a replication factor by itself";
  }
  for (const BrokerId id : after.final_replicas()) {
    if (before.has_replica(id)) continue;
    const metadata::BrokerImage* broker = image.broker(id);
    if (after.has_replica(id)) {
      if (const char* violation = new_replica_violation(broker, before)) return violation;
    } else if (!absl::c_linear_search(before.target, id) &&
               (broker == nullptr || broker->decommissioning || broker->cordoned)) {
      return "a move is planned to a broker that takes no new replicas";
    }
  }
  return nullptr;
}

// `started`: by broker, the copies that queued moves begin in this decision.
bool exceeds_copy_limit(const metadata::Image& image, std::map<BrokerId, int64_t> started,
                        const absl::btree_set<metadata::TopicPartition>& moves, int64_t limit) {
  if (started.empty()) return false;
  for (const metadata::TopicPartition& id : moves) {
    const PartitionImage* partition = image.partition(id);
    if (partition == nullptr || partition->leader == kNoBroker) continue;
    for (const BrokerId broker : partition->adding) {
      if (started.contains(broker) && !partition->is_in_sync(broker)) ++started[broker];
    }
  }
  return absl::c_any_of(started, [limit](const auto& copies) { return copies.second > limit; });
}

}  // namespace

const char* move_violation(const metadata::Image& image, const proto::Decision& decision,
                           const absl::btree_set<metadata::TopicPartition>& moves,
                           int64_t max_per_broker) {
  std::map<BrokerId, int64_t> started;
  for (const proto::Record& record : decision.records()) {
    if (record.has_unregister_broker() &&
        !image.partitions_of(BrokerId{record.unregister_broker().id()}).empty()) {
      return "a decommissioned broker is removed while it has replicas";
    }
    if (!record.has_partition_change()) continue;
    const proto::PartitionChange& change = record.partition_change();
    const PartitionImage* before =
        image.partition(metadata::partition_id(change.topic_id(), change.index()));
    if (before == nullptr) continue;  // in the trash, where nothing moves
    const PartitionImage after = changed(*before, change);
    if (const char* violation = target_violation(image, *before, after)) return violation;
    if (before->is_moving()) continue;
    for (const BrokerId broker : after.adding) ++started[broker];
  }
  if (exceeds_copy_limit(image, std::move(started), moves, max_per_broker)) {
    return "a queued move starts although its broker copies as many replicas as it may";
  }
  return nullptr;
}

}  // namespace barnabas::controller
