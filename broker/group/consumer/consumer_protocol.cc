// Dispatch, loading, timers, ConsumerGroupDescribe, and the steps that all requests share.

#include "broker/group/consumer/consumer_protocol.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include <utility>

#include "common/bytes.h"
#include "kafka/messages/records_group.h"

namespace barnabas::group {

bool ConsumerProtocol::try_handle(Token token, Command& command, Now now, Effects& effects) {
  if (dispatch(*this, token, command, now, effects)) return true;
  ConsumerGroup* group = find(group_of(command));
  if (group == nullptr) return false;
  if (auto* joining = std::get_if<JoinCommand>(&command)) {
    if (table_.kind_of(joining->group) != nullptr) return false;
    join(*group, token, std::move(*joining), now, effects);
  } else if (const auto* syncing = std::get_if<SyncCommand>(&command)) {
    sync(*group, token, *syncing, effects);
  } else if (const auto* beating = std::get_if<HeartbeatCommand>(&command)) {
    heartbeat(*group, token, *beating, now, effects);
  } else if (const auto* leaving = std::get_if<LeaveCommand>(&command)) {
    leave(*group, token, *leaving, now, effects);
  } else {
    return false;
  }
  return true;
}

void ConsumerProtocol::loaded(Now now, Effects& /*effects*/) {
  for (const std::string& id : replayed_.ids()) {
    Group& base = table_.find_or_create(id);
    base.forget_membership();
    base.record_appended = base.record_committed = true;
    install(replayed_.restore(base), now);
  }
  replayed_.clear();
}

ConsumerGroup& ConsumerProtocol::install(std::unique_ptr<ConsumerGroup> owned, Now now) {
  ConsumerGroup& group = *owned;
  group.base.modern = std::move(owned);
  group.base.protocol_type = kConsumerProtocolType;
  group.base.state = group.state();
  group.base.state_timestamp_ms = group.assignment_ms;
  refresh_settings(group);
  for (const auto& [member_id, member] : group.members()) {
    timers_.add(group, *member);
    keep_alive(group, *member, now);
    if (member->state == ConsumerState::kUnrevoked) timers_.start_rebalance(*member, now);
  }
  return group;
}

void ConsumerProtocol::drop(kafka::ErrorCode /*error*/, Effects& /*effects*/) {
  timers_.clear();
  replayed_.clear();
}

void ConsumerProtocol::add_stored_state(std::string& out) const {
  for (const auto& [id, base] : table_.groups()) {
    const ConsumerGroup* group = ConsumerGroup::of(base.get());
    if (group == nullptr) continue;
    group->check_invariants();
    for (const auto& [member_id, member] : group->members()) {
      // The epoch of a stable member is not always stored.
      const bool stable = member->state == ConsumerState::kStable;
      absl::StrAppend(&out, "consumer ", absl::CHexEscape(member->id), " ",
                      static_cast<int>(member->state), " ", stable ? 0 : member->epoch);
      for (const PartitionSet* set : {&member->assigned, &member->revoking}) {
        out += " |";
        for (const PartitionId& partition : *set) {
          absl::StrAppend(&out, " ", partition.topic.text(), "-", partition.index, "@",
                          group->owned_since(partition));
        }
      }
      out += '\n';
    }
    for (const LogRecord& record : all_records(*group)) {
      if (ByteReader(record.key).read_int16() ==
          kafka::ConsumerGroupCurrentMemberAssignmentKey::kRecordId)
        continue;
      absl::StrAppend(&out, "consumer ", absl::CHexEscape(record.key), " ",
                      absl::BytesToHexString(record.value.value_or("")), "\n");
    }
  }
}

void ConsumerProtocol::handle(Token token, const DescribeConsumersCommand& command, Now /*now*/,
                              Effects& effects) {
  DescribeConsumersAnswer answer;
  const Group* base = table_.lookup(command.group);
  ConsumerGroup* group = find(command.group);
  if (group == nullptr) {
    const bool exists =
        table_.find(command.group) != nullptr || table_.kind_of(command.group) != nullptr;
    answer.error = kafka::ErrorCode::kGroupIdNotFound;
    answer.message = absl::StrCat("Group ", shown_id(command.group),
                                  exists ? " is not a consumer group." : " not found.");
    return table_.reply(base, token, std::move(answer), effects);
  }
  refresh_settings(*group);
  answer.state = base->state;
  answer.group_epoch = group->epoch;
  answer.assignment_epoch = group->assignment_epoch;
  answer.assignor = group->assignor();
  if (base->last_rebalance != nullptr) answer.last_rebalance = *base->last_rebalance;
  answer.offsets_expire_ms = base->first_expiry(table_.options);
  answer.members.reserve(group->size());
  for (const auto& [id, member] : group->members()) {
    answer.members.emplace_back(member->describe()).classic = member->classic != nullptr;
  }
  table_.reply(base, token, std::move(answer), effects);
}

// ---- Timers ----

void ConsumerProtocol::keep_alive(const ConsumerGroup& group, const Consumer& member, Now now) {
  const std::chrono::milliseconds timeout =
      member.classic == nullptr ? group.settings.session_timeout
                                : std::chrono::milliseconds(member.classic->session_timeout_ms);
  timers_.keep_alive(member, now.steady + timeout);
}

void ConsumerProtocol::tick(Now now, Effects& effects) {
  while (const auto due = timers_.take_due(now.steady)) {
    RebalanceKind kind = RebalanceKind::kSessionExpired;
    const char* why = "sent no heartbeat within its session timeout";
    if (!due->is_session) {
      kind = RebalanceKind::kRevocationTimedOut;
      why = due->member->classic == nullptr
                ? "did not give up its revoked partitions within its rebalance timeout"
                : "did not join and sync within its rebalance timeout";
    }
    // Counts as a new rebalance even during another one, so that operators see this reason.
    due->group->rebalancing = false;
    remove_member(*due->group, *due->member, kind, why, now, effects);
    after_removal(*due->group, now, effects);
  }
}

// ---- Members and epochs ----

Consumer& ConsumerProtocol::add_member(ConsumerGroup& group, std::string member_id,
                                       std::optional<std::string> instance_id, Now now,
                                       Effects& effects) {
  Consumer& member = group.add(std::move(member_id), std::move(instance_id));
  timers_.add(group, member);
  bump_epoch(group, RebalanceKind::kMemberJoined,
             absl::StrCat("member ", shown_id(member.id), " joined"), now, effects);
  return member;
}

void ConsumerProtocol::remove_member(ConsumerGroup& group, Consumer& member, RebalanceKind kind,
                                     const char* why, Now now, Effects& effects) {
  bump_epoch(group, kind, absl::StrCat("member ", shown_id(member.id), " ", why), now, effects);
  timers_.remove(member);
  group.remove(member);
}

void ConsumerProtocol::after_removal(ConsumerGroup& group, Now now, Effects& effects) {
  if (group.size() == 0) {
    // Stores the time from which the offsets' retention counts.
    group.complete_assignment(now.wall.time_since_epoch().count());
    group.next_assignment = {};
  }
  append_changes(group, now, effects);
  if (group.size() > 0) downgrade(group, now, effects);
}

// One rebalance lasts until the group is stable or empty, however many epochs it takes. A step that
// has several reasons bumps the epoch once.
void ConsumerProtocol::bump_epoch(ConsumerGroup& group, RebalanceKind kind, std::string text,
                                  Now now, Effects& effects) {
  if (group.changes.group && group.epoch > group.assignment_epoch) return;
  if (!std::exchange(group.rebalancing, true)) {
    table_.begin_rebalance(group.base, kind, std::move(text), group.epoch, now, effects);
  }
  ++group.epoch;
  group.changes.group = true;
}

void ConsumerProtocol::append_changes(ConsumerGroup& group, Now now, Effects& effects) {
  Group& base = group.base;
  base.state = group.state();
  base.state_timestamp_ms = group.assignment_ms;
  if (base.state == GroupState::kStable || base.state == GroupState::kEmpty) {
    const bool was_rebalancing = std::exchange(group.rebalancing, false);
    if (was_rebalancing && base.state == GroupState::kStable) table_.complete_rebalance();
  }
  if (group.changes.empty()) return;
  std::vector<LogRecord> records = changed_records(group);
  group.clear_changes();
  table_.append_state(base, std::move(records), now, effects);
}

}  // namespace barnabas::group
