#include "controller/decide/rules/partition_invariants.h"

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/invariant.h"
#include "metadata/records.h"
#include "metadata/rules/trash.h"

namespace barnabas::controller {

using metadata::Durability;
using metadata::PartitionImage;

namespace {

// Names the invariant that does not hold. nullptr: all hold.
using Violation = const char*;

// Named limit. A refused decision is made again and again.
constexpr int kMaxLoggedStates = 20;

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

// A replica that the leader proposes in this change has caught up (S14), so it may lead as well.
bool has_committed_records(const PartitionImage& before, const PartitionIntent& intent,
                           BrokerId id) {
  return is_in_isr_or_elr(before, id) ||
         (intent.in_sync.has_value() && absl::c_linear_search(*intent.in_sync, id));
}

Violation removal_violation(const PartitionImage& before, const PartitionImage& after,
                            const PartitionRules& rules) {
  const auto needed = std::min<int64_t>(rules.min_in_sync_setting, std::ssize(after.replicas));
  for (const BrokerId id : before.replicas) {
    if (after.has_replica(id)) continue;
    if (after.leader == kNoBroker) return "a replica is removed without a leader (S27)";
    if (after.leader_epoch == before.leader_epoch) {
      return "a replica is removed within a leader epoch (S27)";
    }
    if (!before.is_adding(id) && std::ssize(after.in_sync) < needed) {
      return "a replica is removed while too few others are in sync (S27)";
    }
  }
  for (const BrokerId id : after.replicas) {
    const bool is_new = !before.has_replica(id) || before.is_adding(id);
    if (is_new && !after.is_adding(id) && !after.is_in_sync(id)) {
      return "a move completes before its new replica is in sync (S27)";
    }
  }
  return nullptr;
}

// A member that runs, and that the leader has not dropped, can leave only because it is demoted.
Violation demotion_violation(const PartitionImage& before, const PartitionImage& after,
                             const PartitionRules& rules, const PartitionIntent& intent) {
  if (after.lineage != before.lineage || after.replicas != before.replicas ||
      std::ssize(after.in_sync) >= std::max(rules.min_in_sync, 2)) {
    return nullptr;
  }
  for (const BrokerId id : intent.in_sync ? *intent.in_sync : before.in_sync) {
    if (after.is_in_sync(id) || id == intent.distrusted) continue;
    const BrokerEligibility eligibility = eligibility_of(rules, after, id);
    if (eligibility.demoted && eligibility.may_be_in_sync) {
      return "a demoted replica leaves an ISR that needs it (S100)";
    }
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
  if (!unclean && after.leader != kNoBroker &&
      !has_committed_records(before, intent, after.leader)) {
    return "a clean election picks a replica outside the ISR and ELR (I34)";
  }
  if (unclean && !rules.unclean_election && !intent.unclean && after.replication_factor() > 1 &&
      before.replication_factor() > 1) {
    return "an unclean election where none is allowed (I34)";
  }
  if (after.leader != kNoBroker && intent.min_in_sync_changed && !after.eligible.empty()) {
    return "the ELR outlives a change of min ISR (S19)";
  }
  if (after.leader != kNoBroker && intent.placed && intent.placed->reopened &&
      after.leader_epoch == before.leader_epoch) {
    return "a log is replaced within a leader epoch (S49)";
  }
  if (const Violation violation = demotion_violation(before, after, rules, intent))
    return violation;
  return removal_violation(before, after, rules);
}

// Also for the records that partition_change() did not make.
Violation record_violation(const PartitionImage& before, const proto::PartitionChange& change,
                           const PartitionImage& after) {
  if (change.partition_epoch() != before.partition_epoch.next().value()) {
    return "the partition epoch does not rise by one (I31)";
  }
  if ((change.has_leader_epoch() && after.leader_epoch <= before.leader_epoch) ||
      (change.has_lineage() && after.lineage <= before.lineage)) {
    return "the leader epoch or the lineage does not rise (I31)";
  }
  if (change.has_leader() && !change.has_leader_epoch()) {
    return "an election keeps the leader epoch (I32)";
  }
  const Violation violation = state_violation(after);
  return violation != nullptr && state_violation(before) == nullptr ? violation : nullptr;
}

// `details` go only to the log, because `status` shows the report.
void report_violation(const metadata::TopicPartition& id, std::string_view topic,
                      Violation violation, const std::string& details) {
  const std::string name = topic.empty() ? id.topic.text() : std::string(topic);
  LOG_FIRST_N(ERROR, kMaxLoggedStates)
      << "partition " << name << "-" << id.index << ": " << details;
  report_broken_invariant(absl::StrCat("partition ", name, "-", id.index.value(), ": ", violation));
}

std::string state_text(const metadata::TopicPartition& id, const PartitionImage& partition) {
  return metadata::partition_record(id, partition).ShortDebugString();
}

}  // namespace

bool check_new_partition(const metadata::TopicPartition& id, const PartitionImage& partition) {
  const Violation violation = state_violation(partition);
  if (violation == nullptr) return true;
  report_violation(id, "", violation, "new state " + state_text(id, partition));
  return false;
}

bool check_partition_change(const metadata::TopicPartition& id, const PartitionImage& before,
                            const PartitionImage& after, const PartitionRules& rules,
                            const PartitionIntent& intent) {
  Violation violation = state_violation(after);
  if (violation == nullptr) violation = transition_violation(before, after, rules, intent);
  if (violation == nullptr || state_violation(before) != nullptr) return true;
  report_violation(id, rules.topic, violation,
                   absl::StrCat("from ", state_text(id, before), " to ", state_text(id, after)));
  return false;
}

bool check_decision(const metadata::Image& image, const proto::Decision& decision) {
  std::map<metadata::TopicPartition, PartitionImage> states;  // after the records so far
  for (const proto::Record& record : decision.records()) {
    if (record.has_partition() && record.partition().partition_epoch() == kRefusedEpoch.value()) {
      return false;
    }
    if (!record.has_partition_change()) continue;
    const proto::PartitionChange& change = record.partition_change();
    if (change.partition_epoch() == kRefusedEpoch.value()) return false;
    const metadata::TopicPartition id = metadata::partition_id(change.topic_id(), change.index());
    const auto known = states.find(id);
    const PartitionImage* const before =
        known != states.end() ? &known->second : metadata::live_or_trashed(image, id);
    if (before == nullptr) continue;  // this decision creates it
    PartitionImage after = changed(*before, change);
    if (const Violation violation = record_violation(*before, change, after)) {
      const metadata::TopicImage* const topic = image.topic(id.topic);
      report_violation(
          id, topic == nullptr ? "" : topic->name, violation,
          absl::StrCat("state ", state_text(id, *before), ", change ", change.ShortDebugString()));
      return false;
    }
    states.insert_or_assign(id, std::move(after));
  }
  return true;
}

}  // namespace barnabas::controller
