#include "controller/decide/rules/partition_invariants.h"

#include <absl/algorithm/container.h>
#include <glog/logging.h>

#include <algorithm>
#include <string>
#include <vector>

#include "metadata/records.h"

namespace barnabas::controller {

using metadata::Durability;
using metadata::PartitionImage;

namespace {

// Names the invariant that does not hold. nullptr: all hold.
using Violation = const char*;

bool has_duplicate(const std::vector<BrokerId>& list) {
  return absl::c_any_of(list, [&](BrokerId id) { return absl::c_count(list, id) > 1; });
}

bool is_subset_of_replicas(const PartitionImage& partition, const std::vector<BrokerId>& list) {
  return !has_duplicate(list) &&
         absl::c_all_of(list, [&](BrokerId id) { return partition.has_replica(id); });
}

bool is_in_isr_or_elr(const PartitionImage& partition, BrokerId id) {
  return partition.is_in_sync(id) || absl::c_linear_search(partition.eligible, id);
}

Violation assignment_violation(const PartitionImage& partition) {
  const std::vector<BrokerId>& replicas = partition.replicas;
  if (replicas.size() <= partition.adding.size()) return "there is no original replica";
  if (has_duplicate(replicas)) return "a broker has two replicas";
  if (partition.directories.size() != replicas.size()) return "not one directory per replica";
  if (has_duplicate(partition.target)) return "the move's target names a broker twice";
  if (!partition.is_moving()) return nullptr;
  if (!std::equal(partition.adding.rbegin(), partition.adding.rend(), replicas.rbegin())) {
    return "the added replicas are not the last ones";
  }
  std::vector<BrokerId> both = partition.target;
  both.insert(both.end(), partition.removing.begin(), partition.removing.end());
  if (!partition.has_move() || both.size() != replicas.size() ||
      !is_subset_of_replicas(partition, both)) {
    return "the move's target and the removed replicas do not add up to the replicas";
  }
  return nullptr;
}

Violation state_violation(const PartitionImage& partition) {
  if (const Violation violation = assignment_violation(partition)) return violation;
  if (!is_subset_of_replicas(partition, partition.in_sync)) {
    return "the ISR is not a subset of the replicas (I31)";
  }
  if (!is_subset_of_replicas(partition, partition.eligible) ||
      !is_subset_of_replicas(partition, partition.last_known_eligible)) {
    return "the ELR or the last known ELR is not a subset of the replicas";
  }
  for (const BrokerId id : partition.eligible) {
    if (partition.is_in_sync(id)) return "the ISR and the ELR overlap";
  }
  if (partition.leader != kNoBroker && !partition.is_in_sync(partition.leader)) {
    return "the leader is not in the ISR (I31)";
  }
  for (const BrokerId id : partition.unconfirmed) {
    if (id == partition.leader) return "the leader is unconfirmed (S30)";
    if (!is_in_isr_or_elr(partition, id)) return "an unconfirmed replica is in neither ISR nor ELR";
  }
  if (partition.durability == Durability::kDurable &&
      partition.durability_wanted == Durability::kReplicated) {
    return "the partition counts as durable while its brokers need not sync (S11)";
  }
  return nullptr;
}

Violation transition_violation(const PartitionImage& before, const PartitionImage& after,
                               const PartitionRules& rules, const PartitionIntent& intent) {
  const bool unclean = after.lineage != before.lineage;
  if (after.leader_epoch == before.leader_epoch) {
    if (after.leader != before.leader || unclean) return "an election keeps the leader epoch (I32)";
  } else if (after.leader_epoch != before.leader_epoch.next()) {
    return "the leader epoch does not rise by one (I31)";
  }
  if (unclean && after.lineage != before.lineage.next()) {
    return "the lineage does not rise by one (S13)";
  }
  if (unclean && (!after.recovering || after.in_sync.size() != 1 || !after.eligible.empty())) {
    return "an uncleanly elected leader is not recovering as the only ISR and ELR member (S13)";
  }
  if (after.leader != kNoBroker && !eligibility_of(rules, after, after.leader).may_lead) {
    return "the leader's broker may not lead (I33)";
  }
  if (intent.distrusted && is_in_isr_or_elr(after, *intent.distrusted)) {
    return "a distrusted replica stays in the ISR or ELR (S10)";
  }
  if (after.leader == kNoBroker &&
      !absl::c_all_of(before.replicas, [&](BrokerId id) { return after.has_replica(id); })) {
    return "a replica is removed without a leader (S27)";
  }
  return nullptr;
}

std::string state_text(const metadata::TopicPartition& id, const PartitionImage& partition) {
  return metadata::partition_record(id, partition).ShortDebugString();
}

}  // namespace

void check_new_partition(const metadata::TopicPartition& id, const PartitionImage& partition) {
  const Violation violation = state_violation(partition);
  CHECK(violation == nullptr) << "new partition " << id.topic << "-" << id.index << ": "
                              << violation << ". State: " << state_text(id, partition);
}

void check_partition_change(const metadata::TopicPartition& id, const PartitionImage& before,
                            const PartitionImage& after, const PartitionRules& rules,
                            const PartitionIntent& intent) {
  Violation violation = state_violation(after);
  if (violation == nullptr) violation = transition_violation(before, after, rules, intent);
  CHECK(violation == nullptr || state_violation(before) != nullptr)
      << "partition " << id.topic << "-" << id.index << ": " << violation
      << ". Before: " << state_text(id, before) << ". After: " << state_text(id, after);
}

}  // namespace barnabas::controller
