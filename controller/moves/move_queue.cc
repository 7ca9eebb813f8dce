#include "controller/moves/move_queue.h"

#include <absl/algorithm/container.h>

#include <algorithm>
#include <map>

#include "controller/decide/rules/partition_sweep.h"
#include "controller/moves/cluster_layout.h"
#include "controller/moves/progress.h"
#include "controller/moves/reassign.h"

namespace barnabas::controller {

using metadata::BrokerImage;
using metadata::Image;
using metadata::PartitionImage;
using metadata::TopicPartition;

namespace {

// Larger than for an operator's plan, so that a nearly empty cluster stays quiet.
constexpr int64_t kContinuousIgnoredBytes = int64_t{64} << 20;

struct Incoming {
  int64_t replicas = 0;
  int64_t bytes = 0;
  std::map<Uuid, int64_t> by_directory;

  void add(const Uuid& directory, int64_t size) {
    bytes += size;
    by_directory[directory] += size;
  }
};

std::map<BrokerId, Incoming> running_copies(const Image& image, const StorageUsage& usage,
                                            const absl::btree_set<TopicPartition>& moves) {
  std::map<BrokerId, Incoming> out;
  for (const TopicPartition& id : moves) {
    const PartitionImage* partition = image.partition(id);
    if (partition == nullptr) continue;
    for (const BrokerId replica : partition->adding) {
      if (partition->is_in_sync(replica)) continue;
      // A move without a leader copies nothing, and must not hold up the others.
      out[replica].replicas += partition->leader == kNoBroker ? 0 : 1;
      const int64_t left = usage.partition_bytes(id, *partition) - usage.replica_bytes(id, replica);
      out[replica].add(partition->directory_of(replica), std::max<int64_t>(left, 0));
    }
  }
  return out;
}

}  // namespace

proto::Decision decide_move_starts(const Image& image, const StorageUsage& usage,
                                   const absl::btree_set<TopicPartition>& moves,
                                   int64_t max_per_broker, const Limits& limits) {
  proto::Decision decision;
  const auto eligibility = eligibility_in(image);
  PartitionSweep sweep(image, eligibility, limits.max_changes, decision);
  std::map<BrokerId, Incoming> incoming = running_copies(image, usage, moves);
  const auto is_gone = [&](BrokerId id) {
    const BrokerImage* broker = image.broker(id);
    return broker == nullptr || broker->decommissioning;
  };
  for (const TopicPartition& id : moves) {
    const PartitionImage* partition = image.partition(id);
    if (partition == nullptr || !partition->has_move() || partition->is_moving()) continue;
    const std::vector<BrokerId> added = new_replicas(*partition);
    if (absl::c_any_of(added, is_gone)) {
      if (!sweep.add(id, cancel_intent(image, *partition))) break;
      continue;
    }
    const auto has_slot = [&](BrokerId replica) {
      return incoming[replica].replicas < max_per_broker && image.broker(replica)->may_lead();
    };
    if (partition->leader == kNoBroker || !absl::c_all_of(added, has_slot)) continue;
    const int64_t size = usage.partition_bytes(id, *partition);
    const auto has_room = [&](BrokerId replica) {
      const StorageUsage::Disk disk = usage.disk(replica);
      return disk.sizes_complete && room_for_starts(disk) >= incoming[replica].bytes + size &&
             largest_for_starts(disk, incoming[replica].by_directory) >= size;
    };
    if (!usage.disk(partition->leader).sizes_complete && !is_gone(partition->leader)) continue;
    if (!absl::c_all_of(added, has_room)) continue;
    const PartitionIntent start =
        move_intent(image, partition->target, partition->move_throttle, /*queue=*/false);
    if (!sweep.add(id, start)) break;
    for (const BrokerId replica : added) {
      ++incoming[replica].replicas;
      incoming[replica].add(Uuid(), size);
    }
  }
  return decision;
}

proto::Decision decide_continuous_balance(const Image& image, const StorageUsage& usage,
                                          int64_t throttle, const Limits& limits) {
  proto::Decision decision;
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker.may_lead() || broker.avoids_leading() || broker.decommissioning ||
        !broker.sickness.empty()) {
      return decision;
    }
  }
  if (check_sizes_known(image, usage, {}).failed()) return decision;
  const ClusterLayout cluster = cluster_layout(image, usage, {}, Purpose::kBalance);
  if (cluster.moves_in_progress > 0) return decision;
  const auto eligibility = eligibility_in(image);
  PartitionSweep sweep(image, eligibility, limits.max_changes, decision);
  for (const plan::Move& move : plan::plan_balance(cluster.layout, kContinuousIgnoredBytes).moves) {
    const PartitionIntent intent =
        move_intent(image, {move.replicas.begin(), move.replicas.end()}, throttle, /*queue=*/true);
    if (!sweep.add(cluster.ids[move.partition], intent)) break;
  }
  return decision;
}

}  // namespace barnabas::controller
