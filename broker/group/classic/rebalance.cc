// The phases of a rebalance: from its trigger to the new generation, and the SyncGroup timeout.

#include <glog/logging.h>

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include "broker/group/classic/membership.h"
#include "common/probe.h"

namespace barnabas::group {

using kafka::ErrorCode;

namespace {

// How long the first rebalance of an empty group waits for pending member ids to join, if there is
// no initial rebalance delay.
constexpr Duration kPendingJoinWait = std::chrono::seconds(1);

int32_t generation_after(int32_t generation) {
  INJECTED_BUG("group: keeps the generation", if (generation != 0) return generation);
  return generation == std::numeric_limits<int32_t>::max() ? 1 : generation + 1;
}

}  // namespace

void Membership::rebalance_or_complete(Group& group, RebalanceKind kind, std::string text, Now now,
                                       Effects& effects) {
  if (group.state == GroupState::kPreparingRebalance) {
    maybe_complete_join(group, now, effects);
  } else {
    prepare(group, kind, std::move(text), now, effects);
  }
}

void Membership::prepare(Group& group, RebalanceKind kind, std::string text, Now now,
                         Effects& effects) {
  if (group.state == GroupState::kCompletingRebalance) {
    refuse_assignment(group, ErrorCode::kRebalanceInProgress, now, effects);
  }
  cancel_phase(group.sync_phase);
  group.initial_rebalance = group.state == GroupState::kEmpty;
  group.state = GroupState::kPreparingRebalance;
  table_.begin_rebalance(group, kind, std::move(text), group.generation, now, effects);

  const Duration delay = table_.options.initial_rebalance_delay;
  if (group.initial_rebalance && delay > Duration::zero()) {
    group.member_added = false;
    group.initial_delay = delay;
    group.initial_remaining = std::max(group.rebalance_timeout() - delay, Duration::zero());
    set_phase(group.join_phase, Due::Kind::kJoinPhase, group, now.steady + delay);
    return;
  }
  const bool fresh = std::exchange(group.initial_rebalance, false);
  // The deadline is fixed now, so a late member cannot delay the waiting ones. A group that was
  // empty gets a short deadline, so that a client that got an id and died cannot delay it either.
  set_phase(group.join_phase, Due::Kind::kJoinPhase, group,
            now.steady + (fresh ? std::min(kPendingJoinWait, group.rebalance_timeout())
                                : group.rebalance_timeout()));
  maybe_complete_join(group, now, effects);
}

void Membership::maybe_complete_join(Group& group, Now now, Effects& effects) {
  if (!group.initial_rebalance && group.all_have_joined()) complete_join(group, now, effects);
}

void Membership::join_phase_due(Group& group, Now now, Effects& effects) {
  if (group.state != GroupState::kPreparingRebalance) return;
  if (!group.initial_rebalance || !group.member_added ||
      group.initial_remaining == Duration::zero()) {
    return complete_join(group, now, effects);
  }
  group.member_added = false;
  const Duration waited = group.initial_delay;
  group.initial_delay = std::min(table_.options.initial_rebalance_delay, group.initial_remaining);
  group.initial_remaining = std::max(group.initial_remaining - waited, Duration::zero());
  set_phase(group.join_phase, Due::Kind::kJoinPhase, group, now.steady + group.initial_delay);
}

void Membership::complete_join(Group& group, Now now, Effects& effects) {
  CHECK(group.state == GroupState::kPreparingRebalance) << "a generation without a join phase";
  cancel_phase(group.join_phase);
  std::vector<std::string> missing;
  for (const auto& [id, member] : group.members()) {
    if (!member->waits_for_join() && !member->instance_id.has_value())
      missing.push_back(member->id);
  }
  if (!missing.empty()) reached("group: a member missed a rebalance");
  for (const std::string& id : missing) remove_member(group, id, effects);

  if (group.size() > 0 && !group.elect_joined_leader()) {
    // Only static members are left, and none has joined. Wait until one joins or they all expire.
    set_phase(group.join_phase, Due::Kind::kJoinPhase, group,
              now.steady + group.rebalance_timeout());
    return;
  }
  group.initial_rebalance = false;
  group.generation = generation_after(group.generation);
  group.state_timestamp_ms = now.wall.time_since_epoch().count();
  if (group.size() == 0) return became_empty(group, now, effects);

  group.protocol = group.select_protocol();
  group.state = GroupState::kCompletingRebalance;
  for (const auto& [id, member] : group.members()) {
    group.set_must_sync(*member, true);
    if (const std::optional<Token> token = group.take_join(*member); token.has_value()) {
      table_.reply(&group, *token, joined(group, *member), effects);
    }
    table_.keep_alive(*member, now);
    member->is_new = false;
  }
  set_phase(group.sync_phase, Due::Kind::kSyncPhase, group, now.steady + group.rebalance_timeout());
}

void Membership::became_empty(Group& group, Now now, Effects& effects) {
  group.protocol.reset();
  group.state = GroupState::kEmpty;
  group.record_appended = true;
  const AppendId id = table_.uncommitted.append(
      {group_record(group.id(), group.to_store(nullptr))}, now.wall,
      [&group](Now, Effects&) { group.record_committed = true; }, effects);
  group.last_append = id;
  group.last_state_append = id;
}

// Removes members that joined the generation but never sent SyncGroup, even if they send
// heartbeats. Otherwise their partitions would never be consumed.
void Membership::sync_phase_due(Group& group, Now now, Effects& effects) {
  if (group.state != GroupState::kCompletingRebalance && group.state != GroupState::kStable) return;
  std::vector<std::string> missing;
  for (const auto& [id, member] : group.members()) {
    if (member->must_sync()) missing.push_back(member->id);
  }
  if (missing.empty()) return;
  for (const std::string& id : missing) remove_member(group, id, effects);
  prepare(group, RebalanceKind::kSyncTimedOut,
          "member " + missing.front() +
              (missing.size() == 1 ? "" : " and " + std::to_string(missing.size() - 1) + " more") +
              " did not send SyncGroup in time",
          now, effects);
}

void Membership::set_phase(std::optional<Timers::Handle>& timer, Due::Kind kind, Group& group,
                           Instant at) {
  if (!timer.has_value()) timer = table_.timers.add({kind, &group, nullptr, nullptr});
  table_.timers.set(*timer, at);
}

void Membership::cancel_phase(const std::optional<Timers::Handle>& timer) {
  if (timer.has_value()) table_.timers.cancel(*timer);
}

}  // namespace barnabas::group
