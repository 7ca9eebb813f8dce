// ConsumerGroupHeartbeat: joining, staying and leaving.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <utility>

#include "broker/group/consumer/consumer_protocol.h"
#include "common/probe.h"
#include "common/refusals.h"

namespace barnabas::group {
namespace {

using kafka::ErrorCode;

// Null if the request is well-formed.
const char* why_invalid(const ConsumerHeartbeatCommand& command, size_t max_bytes) {
  if (command.group.empty()) return "GroupId can't be empty.";
  if (command.instance_id == "") return "InstanceId can't be empty.";
  if (command.member_epoch < kStaticLeaveEpoch) return "MemberEpoch must be at least -2.";
  if (command.rebalance_timeout_ms < -1) return "RebalanceTimeoutMs can't be negative.";
  if (command.member_epoch == kJoinEpoch) {
    if (command.rebalance_timeout_ms == -1) return "A joining member must set RebalanceTimeoutMs.";
    if (!command.owned.has_value() || !command.owned->empty()) {
      return "A joining member must send an empty TopicPartitions.";
    }
    if (!command.topics.has_value() && !command.regex.has_value()) {
      return "A joining member must set SubscribedTopicNames or SubscribedTopicRegex.";
    }
  } else if (command.member_id.empty()) {
    return "MemberId can't be empty.";
  }
  if (command.member_epoch == kStaticLeaveEpoch && !command.instance_id.has_value()) {
    return "MemberEpoch -2 needs an InstanceId.";
  }
  size_t bytes = 0;
  for (const size_t size :
       {command.group.size(), command.member_id.size(), command.client_id.size(),
        text_bytes(command.instance_id), text_bytes(command.rack), text_bytes(command.regex)}) {
    if (size > kMaxStoredText) return "An id or the regular expression exceeds 32767 bytes.";
    bytes += size;
  }
  if (command.topics.has_value()) {
    for (const std::string& topic : *command.topics) {
      if (topic.size() > kMaxStoredText) return "A topic name exceeds 32767 bytes.";
      bytes += topic.size() + 3;
    }
  }
  if (bytes > max_bytes) {
    return "The subscription is too large for max.message.bytes of __consumer_offsets.";
  }
  return nullptr;
}

// Checks the ids of a sender that claims to be a member already.
ConsumerHeartbeatAnswer check_identity(const ConsumerGroup& group, const Consumer* member,
                                       const ConsumerHeartbeatCommand& command) {
  if (command.instance_id.has_value() &&
      (member == nullptr || member->instance_id != command.instance_id)) {
    if (const Consumer* holder = group.find_static(*command.instance_id)) {
      return {ErrorCode::kFencedInstanceId,
              absl::StrCat("Instance id ", shown_id(*command.instance_id),
                           " now belongs to member ", shown_id(holder->id), ".")};
    }
    member = nullptr;
  }
  if (member != nullptr) return {};
  return {ErrorCode::kUnknownMemberId,
          absl::StrCat("Member ", shown_id(command.member_id), " is not a member of group ",
                       shown_id(command.group), ".")};
}

// The previous epoch is valid too, because the response with the new one may have been lost.
bool repeats_previous_epoch(const Consumer& member, const ConsumerHeartbeatCommand& command) {
  return command.member_epoch < member.epoch && command.member_epoch == member.previous_epoch &&
         command.owned.has_value() &&
         std::includes(member.assigned.begin(), member.assigned.end(), command.owned->begin(),
                       command.owned->end());
}

ConsumerHeartbeatAnswer group_is_full(const std::string& group, int32_t max_size) {
  note_refusal(SharedLimit::kGroupSize, group);
  return {ErrorCode::kGroupMaxSizeReached,
          absl::StrCat("The group has ", max_size,
                       " members, the most that group.consumer.max.size allows.")};
}

template <class Field, class Value>
bool update_field(Field& field, Value& value) {
  if (field == value) return false;
  field = std::move(value);
  return true;
}

}  // namespace

void ConsumerProtocol::handle(Token token, ConsumerHeartbeatCommand command, Now now,
                              Effects& effects) {
  Reply reply = respond(command, now, effects);
  table_.reply(table_.lookup(command.group), token, std::move(reply), effects);
}

ConsumerHeartbeatAnswer ConsumerProtocol::respond(ConsumerHeartbeatCommand& command, Now now,
                                                  Effects& effects) {
  if (const char* why = why_invalid(command, max_member_bytes())) {
    return {ErrorCode::kInvalidRequest, why};
  }
  Group* base = table_.find(command.group);
  ConsumerGroup* group = ConsumerGroup::of(base);
  if (group == nullptr && table_.is_modern(command.group)) {
    return {ErrorCode::kGroupIdNotFound,
            absl::StrCat("Group ", shown_id(command.group), " is not a consumer group.")};
  }
  if (group == nullptr && command.member_epoch != kJoinEpoch) {
    if (base == nullptr) {
      // Apache Kafka returns GROUP_ID_NOT_FOUND to a running member too, which stops librdkafka.
      return {command.member_epoch > kJoinEpoch ? ErrorCode::kUnknownMemberId
                                                : ErrorCode::kGroupIdNotFound,
              absl::StrCat("Consumer group ", shown_id(command.group), " not found.")};
    }
    // Removing this member may have downgraded the group. This error makes the member join again.
    return {ErrorCode::kUnknownMemberId,
            absl::StrCat("Group ", shown_id(command.group), " uses the classic protocol now.")};
  }
  if (command.member_epoch < kJoinEpoch) return leave(*group, command, now, effects);

  // Everything that can refuse the request comes before the first change.
  std::optional<metadata::ConsumerGroupSettings> of_new_group;
  if (group == nullptr) {
    of_new_group = catalog().consumer_settings(command.group);
  } else {
    refresh_settings(*group);
  }
  const metadata::ConsumerGroupSettings& settings =
      group == nullptr ? *of_new_group : group->settings;
  if (command.assignor.has_value() &&
      std::ranges::find(settings.assignors, *command.assignor) == settings.assignors.end()) {
    return {ErrorCode::kUnsupportedAssignor,
            absl::StrCat("ServerAssignor ", shown_id(*command.assignor),
                         " is not supported. Supported assignors: ",
                         absl::StrJoin(settings.assignors, ", "), ".")};
  }
  std::optional<ResolvedRegex> new_regex;
  if (text_bytes(command.regex) > 0 &&
      (group == nullptr || !group->regexes.contains(*command.regex))) {
    absl::StatusOr<ResolvedRegex> resolved =
        resolve_regex(*command.regex, catalog(), command, max_topics_bytes(), now);
    if (!resolved.ok()) {
      return {ErrorCode::kInvalidRegularExpression, std::string(resolved.status().message())};
    }
    new_regex = *std::move(resolved);
  }
  if (group == nullptr) {
    const bool replaces = base != nullptr && command.instance_id.has_value() &&
                          base->find_static(*command.instance_id) != nullptr;
    if (base != nullptr && !replaces && std::cmp_greater_equal(base->size(), settings.max_size)) {
      return group_is_full(command.group, settings.max_size);
    }
    const absl::StatusOr<ConsumerGroup*> upgraded = upgrade(command.group, settings, now, effects);
    if (!upgraded.ok()) {
      return {ErrorCode::kGroupIdNotFound, std::string(upgraded.status().message())};
    }
    group = *upgraded;
  }

  Reply refusal;
  Consumer* member = admit(*group, command, refusal, now, effects);
  if (member == nullptr) return refusal;
  if (new_regex.has_value()) {
    group->regexes[*command.regex] = *std::move(new_regex);
    group->changes.regexes.push_back(*command.regex);
  }
  return serve(*group, *member, command, now, effects);
}

Consumer* ConsumerProtocol::admit(ConsumerGroup& group, ConsumerHeartbeatCommand& command,
                                  Reply& refusal, Now now, Effects& effects) {
  if (command.member_id.empty()) command.member_id = Uuid::make(random_).text();
  Consumer* member = group.find(command.member_id);
  if (command.member_epoch != kJoinEpoch) {
    refusal = check_identity(group, member, command);
    if (refusal.error != ErrorCode::kNone) return nullptr;
    if (member->may_have_epoch(command.member_epoch)) {
      group.confirm_epoch(*member, command.member_epoch);
      return member;
    }
    if (repeats_previous_epoch(*member, command)) return member;
    ++table_.counted.fenced_members;
    refusal = {ErrorCode::kFencedMemberEpoch,
               absl::StrCat("The member sent epoch ", command.member_epoch, " and its epoch is ",
                            member->epoch, ". It must give up all its partitions and join again.")};
    return nullptr;
  }

  if (command.instance_id.has_value()) {
    Consumer* holder = group.find_static(*command.instance_id);
    if (member != nullptr && member != holder) {
      refusal = {ErrorCode::kInvalidRequest, "The MemberId is in use with another InstanceId."};
      return nullptr;
    }
    if (holder != nullptr && member == nullptr) {
      // A classic static member does not announce its shutdown.
      if (holder->epoch != kStaticLeaveEpoch && holder->classic == nullptr) {
        refusal = {ErrorCode::kUnreleasedInstanceId,
                   absl::StrCat("Instance id ", shown_id(*command.instance_id),
                                " belongs to member ", shown_id(holder->id),
                                ", which has not left and whose session has not ended.")};
        return nullptr;
      }
      group.rename(*holder, command.member_id);
      member = holder;
    }
  }
  if (member != nullptr) {
    group.resume(*member);
    return member;
  }
  if (std::cmp_greater_equal(group.size(), group.settings.max_size)) {
    refusal = group_is_full(command.group, group.settings.max_size);
    return nullptr;
  }
  return &add_member(group, command.member_id, command.instance_id, now, effects);
}

ConsumerHeartbeatAnswer ConsumerProtocol::serve(ConsumerGroup& group, Consumer& member,
                                                ConsumerHeartbeatCommand& command, Now now,
                                                Effects& effects) {
  const bool joining = command.member_epoch == kJoinEpoch;
  const bool has_subscription = command.topics.has_value() || command.regex.has_value();
  // A client sends every field after an error or a timeout, when it may have missed a response.
  const bool is_full =
      has_subscription && command.rebalance_timeout_ms != -1 && command.owned.has_value();

  bool changed = update_field(member.client_id, command.client_id);
  changed |= update_field(member.client_host, command.client_host);
  if (command.rack.has_value()) changed |= update_field(member.rack, command.rack);
  if (command.rebalance_timeout_ms != -1) {
    changed |= update_field(member.rebalance_timeout_ms, command.rebalance_timeout_ms);
  }
  if ((joining || command.assignor.has_value()) &&
      update_field(member.assignor, command.assignor)) {
    changed = true;
    bump_epoch(group, RebalanceKind::kSubscriptionChanged,
               absl::StrCat("member ", shown_id(member.id), " asks for another assignor"), now,
               effects);
  }
  if (changed) group.touch(member, Consumer::kMetadata);
  group.set_classic(member, std::nullopt);

  bool resubscribed = false;
  if (has_subscription) {
    // A joining member inherits nothing from an earlier process with its instance id.
    Subscription subscription = joining ? Subscription() : *member.subscription;
    if (command.topics.has_value()) subscription.topics = *std::move(command.topics);
    if (command.regex.has_value()) subscription.regex = *std::move(command.regex);
    resubscribed = subscribe(group, member, std::move(subscription), now, effects);
  }
  if (!member.subscription->regex.empty()) {
    refresh_regex(group, member.subscription->regex, command, now, effects);
  }
  update_target(group, now, effects);

  const bool reassigned = group.reconcile(
      member, command.owned.has_value() ? &*command.owned : nullptr, joining || resubscribed);
  if (member.state != ConsumerState::kUnrevoked) {
    timers_.end_rebalance(member);
  } else if (reassigned) {
    timers_.start_rebalance(member, now);
  }
  keep_alive(group, member, now);
  append_changes(group, now, effects);

  Reply reply;
  reply.member_id = std::move(command.member_id);
  reply.member_epoch = member.epoch;
  reply.heartbeat_interval_ms = static_cast<int32_t>(group.settings.heartbeat_interval.count());
  if (joining || is_full || reassigned) reply.assignment = member.assigned;
  return reply;
}

ConsumerHeartbeatAnswer ConsumerProtocol::leave(ConsumerGroup& group,
                                                const ConsumerHeartbeatCommand& command, Now now,
                                                Effects& effects) {
  Consumer* member = group.find(command.member_id);
  Reply reply = check_identity(group, member, command);
  if (reply.error != ErrorCode::kNone) return reply;
  reply.member_id = command.member_id;
  reply.member_epoch = command.member_epoch;
  if (command.member_epoch == kStaticLeaveEpoch) {
    timers_.end_rebalance(*member);
    group.suspend(*member);
    append_changes(group, now, effects);
  } else {
    remove_member(group, *member, RebalanceKind::kMemberLeft, "left", now, effects);
    after_removal(group, now, effects);
  }
  return reply;
}

}  // namespace barnabas::group
