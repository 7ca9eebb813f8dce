// Classic members of a group that uses the consumer protocol. None of them is the leader: the
// generation is the member's epoch, JoinGroup reconciles it and responds at once, and SyncGroup
// returns its assignment. Heartbeat asks it to join again whenever it can make progress.

#include <algorithm>
#include <utility>

#include "broker/group/consumer/consumer_protocol.h"
#include "broker/group/consumer/embedded_protocol.h"
#include "broker/group/state/refusals.h"
#include "common/refusals.h"

namespace barnabas::group {
namespace {

using kafka::ErrorCode;

// For SyncGroup and Heartbeat.
template <class Command>
ErrorCode check_classic_sender(const ConsumerGroup& group, const Command& command) {
  const ErrorCode error = group.members().check(command.member_id, command.instance_id);
  if (error != ErrorCode::kNone) return error;
  const Consumer& member = *group.find(command.member_id);
  if (member.classic == nullptr) return ErrorCode::kUnknownMemberId;
  return command.generation == member.epoch ? ErrorCode::kNone : ErrorCode::kIllegalGeneration;
}

// A downgrade needs a protocol that all classic members support.
bool shares_a_protocol(const ConsumerGroup& group, const std::vector<Protocol>& protocols) {
  return std::ranges::any_of(protocols, [&](const Protocol& protocol) {
    return group.classic_members_support(protocol.name);
  });
}

size_t stored_bytes(const JoinCommand& command) {
  size_t bytes = command.group.size() + command.member_id.size() + command.client_id.size() +
                 command.instance_id.value_or("").size();
  for (const Protocol& protocol : command.protocols) {
    bytes += protocol.name.size() + protocol.metadata.size() + 8;
  }
  return bytes;
}

}  // namespace

void ConsumerProtocol::join(ConsumerGroup& group, Token token, JoinCommand command, Now now,
                            Effects& effects) {
  Group& base = group.base;
  const auto refuse = [&](ErrorCode error) {
    table_.reply(&base, token, refusal(command, error), effects);
  };
  ErrorCode error = classic_.check_join(command);
  if (error != ErrorCode::kNone) return refuse(error);
  if (command.member_id.size() > kMaxStoredText) return refuse(ErrorCode::kUnknownMemberId);
  if (group.size() == 0) {
    if (!command.member_id.empty()) return refuse(ErrorCode::kUnknownMemberId);
    if (command.protocol_type.empty() || command.protocols.empty() ||
        !downgrade(group, now, effects)) {
      return refuse(ErrorCode::kInconsistentGroupProtocol);
    }
    return classic_.handle(token, std::move(command), now, effects);
  }
  if (command.protocol_type != kConsumerProtocolType ||
      !shares_a_protocol(group, command.protocols)) {
    return refuse(ErrorCode::kInconsistentGroupProtocol);
  }
  if (stored_bytes(command) > max_member_bytes()) return refuse(ErrorCode::kMessageTooLarge);
  std::optional<EmbeddedSubscription> embedded =
      parse_embedded_subscription(command.protocols.front().metadata, catalog());
  if (!embedded.has_value()) return refuse(ErrorCode::kInconsistentGroupProtocol);

  refresh_settings(group);
  Consumer* member = admit(group, command, error, now, effects);
  if (member == nullptr) return refuse(error);
  if (member->client_id != command.client_id || member->client_host != command.client_host ||
      member->rack != embedded->rack || member->assignor.has_value() ||
      member->rebalance_timeout_ms != command.rebalance_timeout_ms) {
    member->client_id = command.client_id;
    member->client_host = command.client_host;
    member->rack = std::move(embedded->rack);
    member->assignor.reset();
    member->rebalance_timeout_ms = command.rebalance_timeout_ms;
    group.touch(*member, Consumer::kMetadata);
  }
  group.set_classic(*member, ClassicDetails{command.session_timeout_ms, command.protocols});
  subscribe(group, *member, {std::move(embedded->topics), ""}, now, effects);
  // Keep the target if a downgrade follows: its generation should be the other members' epoch.
  const bool all_classic = group.classic_members() == group.size();
  if (!all_classic || !group.settings.may_downgrade) update_target(group, now, effects);
  group.reconcile(*member, &embedded->owned, /*force=*/true);
  keep_alive(group, *member, now);
  timers_.start_rebalance(*member, now);  // until its SyncGroup
  append_changes(group, now, effects);

  JoinAnswer answer;
  answer.generation = member->epoch;
  answer.protocol_type = kConsumerProtocolType;
  answer.protocol = command.protocols.front().name;
  answer.member_id = member->id;
  if (downgrade(group, now, effects)) {
    return classic_.handle(token, std::move(command), now, effects);
  }
  table_.reply(&base, token, std::move(answer), effects);
}

// Sets command.member_id to the id that the member has from now on.
Consumer* ConsumerProtocol::admit(ConsumerGroup& group, JoinCommand& command, ErrorCode& error,
                                  Now now, Effects& effects) {
  const bool is_static = command.instance_id.has_value();
  if (is_static && !command.member_id.empty()) {
    error = group.members().check(command.member_id, command.instance_id);
    if (error != ErrorCode::kNone) return nullptr;
  }
  Consumer* member =
      is_static ? group.find_static(*command.instance_id) : group.find(command.member_id);
  const bool was_classic = member != nullptr && member->classic != nullptr;
  if (!was_classic && !group.settings.may_upgrade && !group.settings.may_downgrade) {
    error = ErrorCode::kInconsistentGroupProtocol;
    return nullptr;
  }
  if (member == nullptr && std::cmp_greater_equal(group.size(), group.settings.max_size)) {
    note_refusal(SharedLimit::kGroupSize, command.group);
    error = ErrorCode::kGroupMaxSizeReached;
    return nullptr;
  }
  if (command.member_id.empty()) {
    command.member_id = classic_.new_member_id(command);
    if (!is_static && command.require_member_id) {
      // The id is not remembered: any unknown id may join.
      error = ErrorCode::kMemberIdRequired;
      return nullptr;
    }
    if (member != nullptr) group.rename(*member, command.member_id);
  }
  if (member == nullptr) {
    return &add_member(group, command.member_id, command.instance_id, now, effects);
  }
  group.resume(*member);
  return member;
}

void ConsumerProtocol::sync(ConsumerGroup& group, Token token, const SyncCommand& command,
                            Effects& effects) {
  const auto refuse = [&](ErrorCode error) {
    table_.reply(&group.base, token, refusal(command, error), effects);
  };
  const ErrorCode error = check_classic_sender(group, command);
  if (error != ErrorCode::kNone) return refuse(error);
  const Consumer& member = *group.find(command.member_id);
  // After an upgrade the member may name the protocol that the classic group had selected.
  const std::vector<Protocol>& protocols = member.classic->protocols;
  const auto protocol = std::ranges::find(
      protocols, command.protocol.value_or(protocols.front().name), &Protocol::name);
  if (protocol == protocols.end() ||
      (command.protocol_type.has_value() && command.protocol_type != kConsumerProtocolType)) {
    return refuse(ErrorCode::kInconsistentGroupProtocol);
  }
  if (member.epoch < group.assignment_epoch && member.state != ConsumerState::kUnrevoked) {
    return refuse(ErrorCode::kRebalanceInProgress);
  }
  timers_.end_rebalance(member);
  table_.reply(
      &group.base, token,
      SyncAnswer{ErrorCode::kNone, std::string(kConsumerProtocolType), protocol->name,
                 encode_embedded_assignment(member.assigned, protocol->metadata, catalog())},
      effects);
}

void ConsumerProtocol::heartbeat(ConsumerGroup& group, Token token, const HeartbeatCommand& command,
                                 Now now, Effects& effects) {
  ErrorCode error = check_classic_sender(group, command);
  if (error == ErrorCode::kNone) {
    const Consumer& member = *group.find(command.member_id);
    refresh_settings(group);
    keep_alive(group, member, now);
    update_target(group, now, effects);
    append_changes(group, now, effects);
    const bool must_wait = member.epoch == group.assignment_epoch &&
                           member.state == ConsumerState::kUnreleased &&
                           !group.target_is_free(member);
    if (!member.reconciled && !must_wait) {
      error = ErrorCode::kRebalanceInProgress;
      if (!timers_.in_rebalance(member)) timers_.start_rebalance(member, now);
    }
  }
  table_.reply(&group.base, token, HeartbeatAnswer{error}, effects);
}

// Also removes members of the consumer protocol: this is how an administrator does it.
void ConsumerProtocol::leave(ConsumerGroup& group, Token token, const LeaveCommand& command,
                             Now now, Effects& effects) {
  const Group& base = group.base;
  LeaveAnswer answer;
  bool removed = false;
  for (const LeavingMember& leaving : command.members) {
    const bool by_instance = leaving.member_id.empty() && leaving.instance_id.has_value();
    Consumer* member =
        by_instance ? group.find_static(*leaving.instance_id) : group.find(leaving.member_id);
    const ErrorCode error = group.members().check(
        member != nullptr ? member->id : leaving.member_id, leaving.instance_id);
    answer.members.push_back({leaving.member_id, leaving.instance_id, error});
    if (error != ErrorCode::kNone || member == nullptr) continue;
    remove_member(group, *member,
                  by_instance ? RebalanceKind::kMemberRemoved : RebalanceKind::kMemberLeft,
                  by_instance ? "was removed by its instance id" : "left", now, effects);
    removed = true;
  }
  if (removed) after_removal(group, now, effects);
  table_.reply(&base, token, std::move(answer), effects);
}

}  // namespace barnabas::group
