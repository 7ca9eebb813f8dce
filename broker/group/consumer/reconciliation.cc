// Incremental reconciliation: how one member moves from its assignment to its target.
//
// Example. A owns {0, 1} in epoch 2. B joins, and the target of epoch 3 is A {0}, B {1}.
//   1. B's heartbeat: epoch 3, assigned {}, unreleased, because A owns 1.
//   2. A's heartbeat: still epoch 2, assigned {0}, revoking {1}, unrevoked.
//   3. A reports that it owns {0}: partition 1 has no owner now. A is stable in epoch 3.
//   4. B's heartbeat: assigned {1}, stable. A has consumed partition 0 throughout.
//
// Most members keep their partitions in a rebalance. Their move to the new epoch is not written, so
// a rebalance costs records only for members that change. The next coordinator therefore accepts
// from a stable member any epoch from the stored one to the assignment epoch.

#include <glog/logging.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/group/consumer/consumer_group.h"
#include "common/probe.h"

namespace barnabas::group {
namespace {

PartitionSet difference(const PartitionSet& from, const PartitionSet& without) {
  PartitionSet rest;
  std::set_difference(from.begin(), from.end(), without.begin(), without.end(),
                      std::back_inserter(rest));
  return rest;
}

// Both are sorted and disjoint. Leaves no spare capacity: idle members keep these for long.
void merge_into(PartitionSet& set, const PartitionSet& more) {
  PartitionSet merged;
  merged.reserve(set.size() + more.size());
  std::merge(set.begin(), set.end(), more.begin(), more.end(), std::back_inserter(merged));
  set = std::move(merged);
}

bool may_own_any(const PartitionSet* owned, const PartitionSet& partitions) {
  return owned == nullptr || std::ranges::any_of(partitions, [&](const PartitionId& id) {
           return contains(*owned, id);
         });
}

}  // namespace

void ConsumerGroup::set_target(Consumer& member, PartitionSet target) {
  if (target == member.target) return;
  member.target = std::move(target);
  touch(member, Consumer::kTarget);
}

void ConsumerGroup::complete_assignment(int64_t wall_ms) {
  assignment_epoch = epoch;
  assignment_ms = wall_ms;
  changes.assignment = true;
  for (const auto& [id, member] : members_) update_reconciled(*member);
}

bool ConsumerGroup::reconcile(Consumer& member, const PartitionSet* owned, bool force) {
  if (member.reconciled && !force) return false;
  if (!member.revoking.empty()) {
    if (!may_own_any(owned, member.revoking)) {
      release(member, std::exchange(member.revoking, {}));
      touch(member, Consumer::kCurrent);
    } else if (!force) {
      return false;  // one revocation at a time, so that each has the whole rebalance timeout
    }
  }
  bool changed = revoke_surplus(member, owned);
  if (!member.revoking.empty()) {
    set_progress(member, member.epoch, ConsumerState::kUnrevoked);
    return changed;
  }
  changed |= take_free_partitions(member);
  const bool complete = member.assigned.size() == member.target.size();
  set_progress(member, assignment_epoch,
               complete ? ConsumerState::kStable : ConsumerState::kUnreleased);
  return changed;
}

bool ConsumerGroup::revoke_surplus(Consumer& member, const PartitionSet* owned) {
  const PartitionSet surplus = difference(member.assigned, member.target);
  if (surplus.empty()) return false;
  member.assigned = difference(member.assigned, surplus);
  member.assigned.shrink_to_fit();
  INJECTED_BUG("group: does not wait for a revocation", {
    release(member, surplus);
    touch(member, Consumer::kCurrent);
    return true;
  });
  if (may_own_any(owned, surplus)) {
    merge_into(member.revoking, surplus);
  } else {
    release(member, surplus);
  }
  touch(member, Consumer::kCurrent);
  return true;
}

bool ConsumerGroup::take_free_partitions(Consumer& member) {
  PartitionSet taken;
  for (const PartitionId& id : difference(member.target, member.assigned)) {
    if (owners_.try_emplace(id, Owner{&member, assignment_epoch}).second) taken.push_back(id);
  }
  if (taken.empty()) return false;
  merge_into(member.assigned, taken);
  touch(member, Consumer::kCurrent);
  return true;
}

void ConsumerGroup::release(const Consumer& member, const PartitionSet& partitions) {
  for (const PartitionId& id : partitions) {
    const auto owner = owners_.find(id);
    CHECK(owner != owners_.end() && owner->second.member == &member)
        << "a consumer releases a partition that it does not own";
    owners_.erase(owner);
  }
}

void ConsumerGroup::set_progress(Consumer& member, int32_t member_epoch,
                                 ConsumerState member_state) {
  CHECK(member_epoch >= member.epoch || member_epoch == kStaticLeaveEpoch)
      << "a member epoch goes back";
  const bool stays_stable =
      member.state == ConsumerState::kStable && member_state == ConsumerState::kStable;
  const bool can_be_inferred =
      stays_stable && member.classic == nullptr && member.epoch > 0 && member_epoch > 0;
  if ((member.epoch != member_epoch || member.state != member_state) && !can_be_inferred) {
    touch(member, Consumer::kCurrent);
  }
  member.max_epoch = 0;
  if (member.epoch != member_epoch) {
    member.previous_epoch = std::exchange(member.epoch, member_epoch);
  }
  member.state = member_state;
  update_reconciled(member);
}

void ConsumerGroup::confirm_epoch(Consumer& member, int32_t claimed) {
  CHECK(member.may_have_epoch(claimed)) << "a member claims an epoch that it cannot have";
  if (claimed != member.epoch) member.previous_epoch = std::exchange(member.epoch, claimed);
}

void ConsumerGroup::update_reconciled(Consumer& member) {
  if (member.reconciled) --reconciled_members_;
  member.reconciled = member.state == ConsumerState::kStable && member.epoch == assignment_epoch;
  if (member.reconciled) ++reconciled_members_;
}

bool ConsumerGroup::target_is_free(const Consumer& member) const {
  return std::ranges::all_of(member.target, [&](const PartitionId& id) {
    const auto owner = owners_.find(id);
    return owner == owners_.end() || owner->second.member == &member;
  });
}

void ConsumerGroup::suspend(Consumer& member) {
  release(member, std::exchange(member.revoking, {}));
  set_progress(member, kStaticLeaveEpoch, ConsumerState::kStable);
}

void ConsumerGroup::resume(Consumer& member) {
  if (member.epoch != kStaticLeaveEpoch) return;
  member.epoch = std::max(member.previous_epoch, kJoinEpoch);
  update_reconciled(member);
  touch(member, Consumer::kCurrent);
}

GroupState ConsumerGroup::state() const {
  if (members_.empty()) return GroupState::kEmpty;
  if (epoch > assignment_epoch) return GroupState::kAssigning;
  return reconciled_members_ == size() ? GroupState::kStable : GroupState::kReconciling;
}

void ConsumerGroup::check_invariants() const {
  size_t classic = 0;
  size_t reconciled = 0;
  for (const auto& [member_id, member] : members_) {
    if (member->classic != nullptr) ++classic;
    if (member->reconciled) ++reconciled;
    for (const PartitionSet* set : {&member->assigned, &member->revoking}) {
      for (const PartitionId& id : *set) {
        CHECK(owners_.at(id).member == member.get()) << "a partition has two owners";
      }
    }
  }
  CHECK_EQ(classic, classic_members_);
  CHECK_EQ(reconciled, reconciled_members_);
}

void ConsumerGroup::restore_partition(Consumer& member, const PartitionId& id, int32_t since,
                                      bool revoking) {
  if (!owners_.try_emplace(id, Owner{&member, since}).second) return;
  (revoking ? member.revoking : member.assigned).push_back(id);
}

void ConsumerGroup::restore_progress(Consumer& member, int32_t member_epoch, int32_t previous_epoch,
                                     ConsumerState member_state) {
  for (PartitionSet* set : {&member.assigned, &member.revoking}) {
    normalize(*set);
    set->shrink_to_fit();
  }
  member.epoch = member_epoch;
  member.previous_epoch = previous_epoch;
  if (member_state == ConsumerState::kStable && member.classic == nullptr && member_epoch > 0) {
    member.max_epoch = assignment_epoch;
  }
  member.state = member_state;
  update_reconciled(member);
}

}  // namespace barnabas::group
