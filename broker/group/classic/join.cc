// JoinGroup: admits a member, and starts or continues a rebalance.

#include <absl/container/btree_set.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include <algorithm>
#include <utility>

#include "broker/group/classic/membership.h"
#include "broker/group/classic/text.h"
#include "common/refusals.h"
#include "common/utf8.h"

namespace barnabas::group {
namespace {

using kafka::ErrorCode;

// A prefix this long identifies the client, and keeps the member id within kMaxStoredText.
constexpr size_t kClientIdInMemberId = 1'024;

bool too_long(const std::string& text) { return text.size() > kMaxStoredText; }

ErrorCode check_form(const JoinCommand& command, const Options& options) {
  if (command.group.empty() || too_long(command.group)) return ErrorCode::kInvalidGroupId;
  if (command.session_timeout_ms < options.min_session_timeout_ms ||
      command.session_timeout_ms > options.max_session_timeout_ms) {
    return ErrorCode::kInvalidSessionTimeout;
  }
  if (command.instance_id.has_value() && too_long(*command.instance_id)) {
    return ErrorCode::kInvalidRequest;
  }
  if (too_long(command.protocol_type)) return ErrorCode::kInconsistentGroupProtocol;
  for (const Protocol& protocol : command.protocols) {
    if (too_long(protocol.name)) return ErrorCode::kInconsistentGroupProtocol;
    // This metadata alone is too large for the group's record.
    if (protocol.metadata.size() > options.max_append_bytes) return ErrorCode::kMessageTooLarge;
  }
  return ErrorCode::kNone;
}

void tidy(JoinCommand& command) {
  if (command.rebalance_timeout_ms < 0) command.rebalance_timeout_ms = command.session_timeout_ms;
  command.client_id = cut_utf8(command.client_id, kMaxStoredText);
  command.client_host = cut_utf8(command.client_host, kMaxStoredText);
  command.reason = cut_utf8(command.reason, kMaxShownTextBytes);
  // If a protocol is listed twice, keep the first.
  absl::btree_set<std::string> seen;
  std::erase_if(command.protocols,
                [&](const Protocol& protocol) { return !seen.insert(protocol.name).second; });
}

std::string with_reason(std::string text, const std::string& reason) {
  if (!reason.empty()) absl::StrAppend(&text, "; client reason: ", reason);
  return text;
}

std::string named(const std::string& member_id, const std::optional<std::string>& instance_id) {
  return instance_id.has_value() ? absl::StrCat(member_id, " (instance ", *instance_id, ")")
                                 : member_id;
}

// Null if the sender is not a member. A restarted static member has only its instance id.
const Member* find_sender(Group& group, const JoinCommand& command) {
  const bool comes_back = command.member_id.empty() && command.instance_id.has_value();
  return comes_back ? group.find_static(*command.instance_id) : group.find(command.member_id);
}

}  // namespace

ErrorCode Membership::check_join(JoinCommand& command) const {
  const ErrorCode error = check_form(command, table_.options);
  if (error == ErrorCode::kNone) tidy(command);
  return error;
}

void Membership::handle(Token token, JoinCommand command, Now now, Effects& effects) {
  Group* known = table_.lookup(command.group);
  const ErrorCode error = check_join(command);
  if (error != ErrorCode::kNone) {
    return refuse_join(known, token, error, command.member_id, effects);
  }
  Group* group = table_.find(command.group);
  if (group == nullptr) {
    if (!command.member_id.empty()) {
      return refuse_join(known, token, ErrorCode::kUnknownMemberId, command.member_id, effects);
    }
    if (command.protocol_type.empty() || command.protocols.empty()) {
      return refuse_join(known, token, ErrorCode::kInconsistentGroupProtocol, "", effects);
    }
    group = &table_.find_or_create(command.group);
  }
  const Member* member = find_sender(*group, command);
  if (!has_room(*group, member)) {
    // Remove the rejected member, so that the rebalance does not wait for it.
    if (member != nullptr) remove_member(*group, std::string(member->id), effects);
    forget_pending(*group, command.member_id);
    note_refusal(SharedLimit::kGroupSize, command.group);
    refuse_join(group, token, ErrorCode::kGroupMaxSizeReached, "", effects);
    if (group->state == GroupState::kPreparingRebalance) maybe_complete_join(*group, now, effects);
    return;
  }
  if (!group->supports(command.protocol_type, command.protocols)) {
    refuse_join(group, token, ErrorCode::kInconsistentGroupProtocol, command.member_id, effects);
    return;
  }
  if (command.member_id.empty()) {
    join_new(*group, token, std::move(command), now, effects);
  } else {
    join_known(*group, token, std::move(command), now, effects);
  }
}

// During the join phase, only members that have joined this rebalance count. So a lowered limit
// rejects the last members to join, even if they were in the previous generation.
bool Membership::has_room(const Group& group, const Member* member) const {
  switch (group.state) {
    case GroupState::kPreparingRebalance:
      return (member != nullptr && member->waits_for_join()) ||
             group.waiting_for_join() < table_.options.max_group_size;
    case GroupState::kCompletingRebalance:
    case GroupState::kStable:
      return member != nullptr || group.size() < table_.options.max_group_size;
    default:  // no classic members
      return true;
  }
}

void Membership::join_new(Group& group, Token token, JoinCommand command, Now now,
                          Effects& effects) {
  std::string member_id = new_member_id(command);
  if (command.instance_id.has_value()) {
    Member* member = group.find_static(*command.instance_id);
    if (member != nullptr) {
      command.member_id = std::move(member_id);
      return replace_static(group, *member, token, std::move(command), now, effects);
    }
  } else if (command.require_member_id) {
    return require_id(group, token, command, std::move(member_id), now, effects);
  }
  add_member(group, token, std::move(command), std::move(member_id), now, effects);
}

void Membership::require_id(Group& group, Token token, const JoinCommand& command,
                            std::string member_id, Now now, Effects& effects) {
  auto& [pending, timer] = *group.pending.try_emplace(std::move(member_id)).first;
  timer = table_.timers.add({Due::Kind::kPendingJoin, &group, nullptr, &pending});
  table_.timers.set(timer, now.steady + std::chrono::milliseconds(command.session_timeout_ms));
  refuse_join(&group, token, ErrorCode::kMemberIdRequired, pending, effects);
}

void Membership::join_known(Group& group, Token token, JoinCommand command, Now now,
                            Effects& effects) {
  std::string member_id = command.member_id;
  if (!command.instance_id.has_value() && forget_pending(group, member_id)) {
    return add_member(group, token, std::move(command), std::move(member_id), now, effects);
  }
  const ErrorCode error = group.members().check(member_id, command.instance_id);
  if (error != ErrorCode::kNone) {
    return refuse_join(&group, token, error, std::move(member_id), effects);
  }
  join_member(group, *group.find(member_id), token, std::move(command), now, effects);
}

void Membership::join_member(Group& group, Member& member, Token token, JoinCommand command,
                             Now now, Effects& effects) {
  const bool unchanged = member.protocols() == command.protocols;
  switch (group.state) {
    case GroupState::kPreparingRebalance:
      // The member joins the rebalance in progress, so the kind is not used.
      return update_member(group, member, token, std::move(command), RebalanceKind::kMemberJoined,
                           now, effects);
    case GroupState::kCompletingRebalance:
      // The member may have missed the response: send it again.
      if (unchanged) return table_.reply(&group, token, joined(group, member), effects);
      break;
    case GroupState::kStable:
      // The leader may know of a change that affects the assignment but no member's metadata.
      if (group.is_leader(member)) {
        return update_member(group, member, token, std::move(command),
                             RebalanceKind::kLeaderRejoined, now, effects);
      }
      if (unchanged) {
        JoinAnswer answer = joined(group, member);
        answer.members.clear();
        return table_.reply(&group, token, std::move(answer), effects);
      }
      break;
    default:  // no classic members
      return refuse_join(&group, token, ErrorCode::kUnknownMemberId, member.id, effects);
  }
  update_member(group, member, token, std::move(command), RebalanceKind::kSubscriptionChanged, now,
                effects);
}

void Membership::add_member(Group& group, Token token, JoinCommand command, std::string member_id,
                            Now now, Effects& effects) {
  auto owned = std::make_unique<Member>();
  owned->id = std::move(member_id);
  owned->instance_id = std::move(command.instance_id);
  owned->client_id = std::move(command.client_id);
  owned->client_host = std::move(command.client_host);
  owned->session_timeout_ms = command.session_timeout_ms;
  owned->rebalance_timeout_ms = command.rebalance_timeout_ms;
  owned->is_new = true;
  if (group.size() == 0) group.protocol_type = std::move(command.protocol_type);
  if (group.initial_rebalance) group.member_added = true;

  Member& member = group.add(std::move(owned), std::move(command.protocols));
  member.session = table_.timers.add({Due::Kind::kSession, &group, &member, nullptr});
  group.park_join(member, token);
  // The session has not started yet, but the join must time out in case its sender has died.
  table_.timers.set(member.session, now.steady + table_.options.new_member_join_timeout);
  std::string text = with_reason(
      absl::StrCat("member ", named(member.id, member.instance_id), " joined"), command.reason);
  rebalance_or_complete(group, RebalanceKind::kMemberJoined, std::move(text), now, effects);
}

void Membership::update_member(Group& group, Member& member, Token token, JoinCommand command,
                               RebalanceKind kind, Now now, Effects& effects) {
  group.set_protocols(member, std::move(command.protocols));
  member.session_timeout_ms = command.session_timeout_ms;
  member.rebalance_timeout_ms = command.rebalance_timeout_ms;
  if (const std::optional<Token> before = group.park_join(member, token); before.has_value()) {
    refuse_join(&group, *before, ErrorCode::kRebalanceInProgress, member.id, effects);
  }
  const char* what = kind == RebalanceKind::kLeaderRejoined ? " (the leader) rejoined"
                                                            : " joined with another subscription";
  std::string text = with_reason(
      absl::StrCat("member ", named(member.id, member.instance_id), what), command.reason);
  rebalance_or_complete(group, kind, std::move(text), now, effects);
}

// <client or instance id>-<random UUID>, as Kafka makes them.
std::string Membership::new_member_id(const JoinCommand& command) {
  const std::string_view name =
      cut_utf8(command.instance_id.has_value() ? *command.instance_id : command.client_id,
               kClientIdInMemberId);
  const uint64_t high = (random_.next() & ~uint64_t{0xF000}) | uint64_t{0x4000};
  const uint64_t low = (random_.next() >> 2U) | (uint64_t{1} << 63U);
  return std::string(name) + absl::StrFormat("-%08x-%04x-%04x-%04x-%012x", high >> 32U,
                                             (high >> 16U) & 0xFFFFU, high & 0xFFFFU, low >> 48U,
                                             low & 0xFFFFFFFFFFFFU);
}

JoinAnswer Membership::joined(const Group& group, const Member& member) const {
  JoinAnswer answer;
  answer.generation = group.generation;
  answer.protocol_type = group.protocol_type;
  answer.protocol = group.protocol;
  answer.leader = group.leader();
  answer.member_id = member.id;
  if (!group.is_leader(member)) return answer;
  answer.members.reserve(group.size());
  for (const auto& [id, other] : group.members()) {
    answer.members.push_back({other->id, other->instance_id, group.metadata_of(*other)});
  }
  return answer;
}

void Membership::refuse_join(const Group* group, Token token, ErrorCode error,
                             std::string member_id, Effects& effects) {
  JoinAnswer answer;
  answer.error = error;
  answer.member_id = std::move(member_id);
  table_.reply(group, token, std::move(answer), effects);
}

}  // namespace barnabas::group
