// Heartbeat, LeaveGroup and session expiry.

#include "broker/group/classic/membership.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "broker/group/classic/text.h"
#include "broker/group/state/refusals.h"
#include "common/probe.h"
#include "common/utf8.h"

namespace barnabas::group {

namespace {

using kafka::ErrorCode;

// The member's id, or "" if `leaving` is not a member.
std::string id_of(Group& group, const LeavingMember& leaving) {
  const Member* member = leaving.member_id.empty() ? group.find_static(*leaving.instance_id)
                                                   : group.find(leaving.member_id);
  return member == nullptr ? std::string() : member->id;
}

}  // namespace

void Membership::handle(Token token, const HeartbeatCommand& command, Now now, Effects& effects) {
  Group* known = table_.lookup(command.group);
  Group* group = table_.find(command.group);
  const auto answer = [&](ErrorCode error) {
    table_.reply(known, token, HeartbeatAnswer{error}, effects);
  };
  if (command.group.empty()) return answer(ErrorCode::kInvalidGroupId);
  if (group == nullptr) return answer(ErrorCode::kUnknownMemberId);
  const ErrorCode error = group->members().check(command.member_id, command.instance_id);
  if (error != ErrorCode::kNone) return answer(error);
  if (!group->is_in_generation(command.generation)) return answer(ErrorCode::kIllegalGeneration);
  // A new member keeps its join timeout until it gets its JoinGroup response.
  Member& member = *group->find(command.member_id);
  if (!member.is_new) table_.keep_alive(member, now);
  answer(group->state == GroupState::kPreparingRebalance ? ErrorCode::kRebalanceInProgress
                                                         : ErrorCode::kNone);
}

void Membership::handle(Token token, const LeaveCommand& command, Now now, Effects& effects) {
  Group* known = table_.lookup(command.group);
  Group* group = table_.find(command.group);
  LeaveAnswer answer;
  if (command.group.empty()) {
    answer.error = ErrorCode::kInvalidGroupId;
    return table_.reply(known, token, std::move(answer), effects);
  }
  std::string gone;
  RebalanceKind kind = RebalanceKind::kMemberLeft;
  for (const LeavingMember& leaving : command.members) {
    LeftMember& left =
        answer.members.emplace_back(LeftMember{leaving.member_id, leaving.instance_id});
    left.error = group == nullptr ? ErrorCode::kUnknownMemberId : leave_one(*group, leaving);
    const std::string member_id =
        group == nullptr || left.error != ErrorCode::kNone ? std::string() : id_of(*group, leaving);
    if (member_id.empty()) continue;
    if (gone.empty()) {
      const bool removed = leaving.member_id.empty();
      kind = removed ? RebalanceKind::kMemberRemoved : RebalanceKind::kMemberLeft;
      gone =
          absl::StrCat("member ", member_id, removed ? " was removed by its instance id" : " left");
      if (!leaving.reason.empty()) {
        absl::StrAppend(
            &gone, "; client reason: ", std::string(cut_utf8(leaving.reason, kMaxShownTextBytes)));
      }
    }
    remove_member(*group, member_id, effects);
  }
  table_.reply(known, token, std::move(answer), effects);
  if (group == nullptr) return;
  if (!gone.empty()) return after_removal(*group, kind, std::move(gone), now, effects);
  // A rebalance may have been waiting only for pending ids that have just left.
  pending_gone(*group, now, effects);
}

// Checks that the member may leave. A pending id is removed right here.
ErrorCode Membership::leave_one(Group& group, const LeavingMember& leaving) {
  if (leaving.member_id.empty()) {
    const bool known =
        leaving.instance_id.has_value() && group.find_static(*leaving.instance_id) != nullptr;
    return known ? ErrorCode::kNone : ErrorCode::kUnknownMemberId;
  }
  if (forget_pending(group, leaving.member_id)) return ErrorCode::kNone;
  return group.members().check(leaving.member_id, leaving.instance_id);
}

void Membership::remove_member(Group& group, const std::string& member_id, Effects& effects) {
  Member& member = *group.find(member_id);
  std::optional<Token> join = group.take_join(member);
  INJECTED_BUG("group: loses a parked join", join.reset());
  // A client that is still alive joins again as a new member.
  if (join.has_value()) refuse_join(&group, *join, ErrorCode::kUnknownMemberId, "", effects);
  if (const std::optional<Token> token = std::exchange(member.sync, std::nullopt);
      token.has_value()) {
    table_.reply(&group, *token, refusal(SyncCommand(), ErrorCode::kUnknownMemberId), effects);
  }
  table_.timers.remove(member.session);
  group.remove(member_id);
}

void Membership::after_removal(Group& group, RebalanceKind kind, std::string text, Now now,
                               Effects& effects) {
  switch (group.state) {
    case GroupState::kStable:
    case GroupState::kCompletingRebalance:
      return prepare(group, kind, std::move(text), now, effects);
    case GroupState::kPreparingRebalance:
      return maybe_complete_join(group, now, effects);
    default:  // no classic members
      return table_.erase_if_unused(group);
  }
}

void Membership::session_due(Group& group, Member& member, Now now, Effects& effects) {
  // A member with a parked request counts as alive; the response restarts its session. A new member
  // sends no heartbeats, so it cannot be told from a dead one and does expire.
  const bool waits = member.waits_for_join() || member.sync.has_value();
  if (waits && !member.is_new) return;
  std::string text = absl::StrCat("member ", member.id,
                                  member.is_new ? " has not been seen since it asked to join"
                                                : " sent no heartbeat within its session timeout");
  remove_member(group, std::string(member.id), effects);
  after_removal(group, RebalanceKind::kSessionExpired, std::move(text), now, effects);
}

bool Membership::forget_pending(Group& group, const std::string& member_id) {
  const auto found = group.pending.find(member_id);
  if (found == group.pending.end()) return false;
  table_.timers.remove(found->second);
  group.pending.erase(found);
  return true;
}

void Membership::pending_gone(Group& group, Now now, Effects& effects) {
  if (group.state == GroupState::kPreparingRebalance) {
    maybe_complete_join(group, now, effects);
  } else {
    table_.erase_if_unused(group);
  }
}

void Membership::drop_pending(Group& group) {
  for (const auto& [id, timer] : group.pending) table_.timers.remove(timer);
  group.pending.clear();
}

void Membership::dissolve(Group& group, Effects& effects) {
  drop_pending(group);
  cancel_phase(group.join_phase);
  cancel_phase(group.sync_phase);
  group.storing.reset();
  group.initial_rebalance = false;
  for (const auto& [id, member] : group.members()) {
    if (member->join().has_value()) {
      refuse_join(&group, *member->join(), ErrorCode::kRebalanceInProgress,
                  member->is_new ? "" : member->id, effects);
    }
    if (member->sync.has_value()) {
      table_.reply(&group, *member->sync, refusal(SyncCommand(), ErrorCode::kRebalanceInProgress),
                   effects);
    }
    table_.timers.remove(member->session);
  }
  const bool committed = group.record_committed;
  group.forget_membership();
  group.record_committed = committed;
}

void Membership::begin(Group& group, Now now, Effects& effects) {
  for (const auto& [id, member] : group.members()) {
    member->session = table_.timers.add({Due::Kind::kSession, &group, member.get(), nullptr});
    table_.keep_alive(*member, now);
  }
  if (group.size() > table_.options.max_group_size) {
    prepare(group, RebalanceKind::kOverCapacity,
            absl::StrCat("the group has ", group.size(), " members and group.max.size allows ",
                         table_.options.max_group_size),
            now, effects);
  } else if (group.loaded_without_leader) {
    prepare(group, RebalanceKind::kProtocolChanged,
            "the last member of the consumer protocol is gone", now, effects);
  }
}

void Membership::due(const Due& due, Now now, Effects& effects) {
  switch (due.kind) {
    case Due::Kind::kSession:
      return session_due(*due.group, *due.member, now, effects);
    case Due::Kind::kPendingJoin:
      forget_pending(*due.group, *due.pending);
      return pending_gone(*due.group, now, effects);
    case Due::Kind::kJoinPhase:
      return join_phase_due(*due.group, now, effects);
    case Due::Kind::kSyncPhase:
      return sync_phase_due(*due.group, now, effects);
    case Due::Kind::kRetention:
      break;
  }
}

}  // namespace barnabas::group
