#include "controller/decide/rules/move_state.h"

#include <absl/algorithm/container.h>

#include <algorithm>

#include "common/probe.h"

namespace barnabas::controller {
namespace {

using metadata::PartitionImage;

// Makes `kept`, a subset of the replicas, the assignment.
void keep_replicas(PartitionImage& partition, const std::vector<BrokerId>& kept) {
  std::vector<Uuid> directories;
  for (const BrokerId broker : kept) {
    const auto place = absl::c_find(partition.replicas, broker) - partition.replicas.begin();
    directories.push_back(partition.directories[static_cast<size_t>(place)]);
  }
  partition.directories = std::move(directories);
  partition.replicas = kept;
  for (std::vector<BrokerId>* list :
       {&partition.in_sync, &partition.eligible, &partition.last_known_eligible, &partition.adding,
        &partition.removing}) {
    std::vector<BrokerId> remaining = kept;
    std::erase_if(remaining, [&](BrokerId id) { return !absl::c_linear_search(*list, id); });
    *list = std::move(remaining);
  }
}

void finish_move(PartitionImage& partition) {
  keep_replicas(partition, std::exchange(partition.target, {}));
  partition.adding.clear();
  partition.move_throttle = 0;
}

// Drops replicas that an earlier target added, and that no committed record depends on.
void drop_abandoned_replicas(PartitionImage& partition) {
  std::vector<BrokerId> kept = partition.replicas;
  const size_t dropped = std::erase_if(kept, [&](BrokerId id) {
    if (!partition.is_adding(id) || !absl::c_linear_search(partition.removing, id)) return false;
    INJECTED_BUG("controller: a cancelled move drops in-sync replicas",
                 if (id != partition.leader) return true);
    return !partition.is_in_sync(id) && !absl::c_linear_search(partition.eligible, id);
  });
  if (dropped == 0) return;
  reached("controller: a move drops a replica that it had added");
  keep_replicas(partition, kept);
}

bool may_complete(const PartitionImage& partition, int32_t min_in_sync_setting,
                  absl::FunctionRef<bool(BrokerId)> may_lead) {
  size_t in_sync = 0;
  bool has_leader = false;
  for (const BrokerId id : partition.target) {
    if (partition.is_in_sync(id)) {
      if (partition.is_unconfirmed(id)) return false;  // it may lack what a removed replica holds
      ++in_sync;
      has_leader |= may_lead(id);
    } else if (partition.is_adding(id)) {
      INJECTED_BUG("controller: a move completes too early", continue);
      return false;
    }
  }
  if (!has_leader || partition.recovering) return false;
  INJECTED_BUG("controller: a move completes too early", return true);
  return in_sync >= in_sync_needed(partition, min_in_sync_setting);
}

}  // namespace

void set_move_target(PartitionImage& partition, const MoveRequest& request) {
  const auto is_replica = [&](BrokerId id) { return partition.has_replica(id); };
  partition.target = request.target;
  partition.move_throttle = request.throttle;
  if (request.queue && !partition.is_moving() && !absl::c_all_of(request.target, is_replica)) {
    return;
  }
  for (size_t i = 0; i < request.target.size(); ++i) {
    if (is_replica(request.target[i])) continue;
    partition.replicas.push_back(request.target[i]);
    partition.directories.push_back(request.directories[i]);
    partition.adding.push_back(request.target[i]);
  }
  partition.removing = partition.replicas;
  std::erase_if(partition.removing,
                [&](BrokerId id) { return absl::c_linear_search(request.target, id); });
  if (!partition.is_moving()) finish_move(partition);
}

// The partition must stay writable, and keep as many in-sync copies as its original replicas hold.
size_t in_sync_needed(const PartitionImage& partition, int32_t min_in_sync_setting) {
  const auto original =
      absl::c_count_if(partition.in_sync, [&](BrokerId id) { return !partition.is_adding(id); });
  return std::min(partition.target.size(),
                  static_cast<size_t>(std::max<int64_t>(original, min_in_sync_setting)));
}

void advance_move(PartitionImage& partition, int32_t min_in_sync_setting,
                  absl::FunctionRef<bool(BrokerId)> may_lead) {
  // Without a leader, any replica may turn out to be the best copy.
  if (!partition.is_moving() || partition.leader == kNoBroker) return;
  drop_abandoned_replicas(partition);
  if (partition.is_moving()) {
    if (!may_complete(partition, min_in_sync_setting, may_lead)) return;
    reached("controller: a move completes");
    // The ISR has reached the min ISR of the new replication factor (S19).
    partition.eligible.clear();
    partition.last_known_eligible.clear();
  }
  finish_move(partition);
}

}  // namespace barnabas::controller
