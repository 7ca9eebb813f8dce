// Dispatch, loading, timers, StreamsGroupDescribe, and the steps that all requests share.

#include "broker/group/streams/streams_protocol.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include <utility>

#include "broker/group/classic/text.h"

namespace barnabas::group {

bool StreamsProtocol::try_handle(Token token, Command& command, Now now, Effects& effects) {
  if (dispatch(*this, token, command, now, effects)) return true;
  auto* const joining = std::get_if<JoinCommand>(&command);
  StreamsGroup* const group = joining == nullptr ? nullptr : find(joining->group);
  if (group != nullptr && group->size() == 0 &&
      classic_.check_join(*joining) == kafka::ErrorCode::kNone) {
    make_classic(*group, now, effects);
  }
  return false;
}

void StreamsProtocol::loaded(Now now, Effects& /*effects*/) {
  for (const std::string& id : replayed_streams_groups(replayed_)) {
    Group& base = table_.find_or_create(id);
    if (base.modern != nullptr) continue;  // only a client's own records can cause this
    base.forget_membership();
    base.record_appended = base.record_committed = true;
    install(restore_streams_group(base, replayed_), now);
  }
  replayed_.clear();
}

StreamsGroup& StreamsProtocol::install(std::unique_ptr<StreamsGroup> owned, Now now) {
  StreamsGroup& group = *owned;
  group.base.modern = std::move(owned);
  group.base.protocol_type = kStreamsProtocolType;
  group.base.state = group.state();
  group.base.state_timestamp_ms = group.assignment_ms;
  group.epoch_began = now.steady;
  refresh(group);
  for (const auto& [member_id, member] : group.members()) {
    timers_.add(group, *member);
    timers_.keep_alive(*member, now.steady + group.settings.session_timeout);
    if (member->state == StreamsMemberState::kUnrevoked) timers_.start_rebalance(*member, now);
  }
  return group;
}

StreamsGroup& StreamsProtocol::create(const std::string& id, Now now, Effects& effects) {
  Group& base = table_.find_or_create(id);
  auto group = std::make_unique<StreamsGroup>(base);
  group->assignment_ms = now.wall.time_since_epoch().count();
  group->epoch = group->assignment_epoch = std::max(base.generation, 1);
  std::vector<LogRecord> records = streams_records(*group, everything_of(*group));
  if (base.record_appended) records.insert(records.begin(), group_record(id, std::nullopt));
  classic_.dissolve(base, effects);
  StreamsGroup& created = install(std::move(group), now);
  table_.append_state(base, std::move(records), now, effects);
  return created;
}

void StreamsProtocol::make_classic(StreamsGroup& group, Now now, Effects& effects) {
  Group& base = group.base;
  StoredGroup stored;
  stored.protocol_type = kConsumerProtocolType;
  stored.generation = group.epoch;
  stored.state_timestamp_ms = group.assignment_ms;
  std::vector<LogRecord> records = group.tombstones();
  records.push_back(group_record(base.id(), stored));
  base.modern = nullptr;
  base.load(std::move(stored));
  table_.append_state(base, std::move(records), now, effects);
}

void StreamsProtocol::drop(kafka::ErrorCode /*error*/, Effects& /*effects*/) {
  timers_.clear();
  replayed_.clear();
}

void StreamsProtocol::add_stored_state(std::string& out) const {
  for (const auto& [id, base] : table_.groups()) {
    const StreamsGroup* group = StreamsGroup::of(base.get());
    if (group == nullptr) continue;
    group->check_invariants();
    for (const LogRecord& record : streams_records(*group, everything_of(*group))) {
      absl::StrAppend(&out, "streams ", absl::CHexEscape(record.key), " ",
                      absl::BytesToHexString(record.value.value_or("")), "\n");
    }
  }
}

void StreamsProtocol::refresh(StreamsGroup& group) const {
  const Catalog& catalog = *table_.options.catalog;
  const uint64_t version = catalog.version();
  if (std::exchange(group.catalog_version, version) == version) return;
  group.settings = catalog.streams_settings(group.base.id());
  // The record of a member that has every task must fit into a batch.
  constexpr size_t kStoredTaskBytes = 12;
  const auto room = static_cast<int64_t>(table_.options.max_append_bytes / 2 / kStoredTaskBytes);
  ConfiguredTopology next =
      configure_topology(group.topology, catalog, std::min(kMaxStreamsTasks, room));
  if (next.partitions != group.configured.partitions) group.forget_endpoints();
  if (next.missing.empty()) group.creation_failure.clear();
  group.configured = std::move(next);
}

StreamsStatus StreamsProtocol::problem_of(const StreamsGroup& group) {
  StreamsStatus problem = group.configured.problem.value();
  if (!group.creation_failure.empty()) problem.detail += "; " + group.creation_failure;
  return problem;
}

void StreamsProtocol::handle(Token token, TopicCreationCommand command, Now /*now*/,
                             Effects& effects) {
  constexpr size_t kMaxFailureBytes = 2000;
  StreamsGroup* const group = find(command.group);
  command.failure = readable_utf8(cut_utf8(command.failure, kMaxFailureBytes));
  if (group != nullptr && !group->configured.missing.empty() &&
      command.failure != group->creation_failure) {
    if (!command.failure.empty()) {
      effects.log_lines.push_back(absl::StrCat("streams group ", shown_id(command.group),
                                               " lacks internal topics. ", command.failure));
    }
    group->creation_failure = std::move(command.failure);
  }
  effects.answers.push_back({token, TopicCreationAnswer()});
}

void StreamsProtocol::handle(Token token, const DescribeStreamsCommand& command, Now /*now*/,
                             Effects& effects) {
  DescribeStreamsAnswer answer;
  const Group* base = table_.lookup(command.group);
  StreamsGroup* group = find(command.group);
  if (group == nullptr) {
    const bool exists =
        table_.find(command.group) != nullptr || table_.kind_of(command.group) != nullptr;
    answer.error = kafka::ErrorCode::kGroupIdNotFound;
    answer.message = absl::StrCat("Group ", shown_id(command.group),
                                  exists ? " is not a streams group." : " not found.");
    return table_.reply(base, token, std::move(answer), effects);
  }
  refresh(*group);
  answer.state = base->state;
  answer.group_epoch = group->epoch;
  answer.assignment_epoch = group->assignment_epoch;
  answer.topology = group->topology;
  for (auto& [id, one] : answer.topology.subtopologies) {
    for (auto* topics : {&one.repartition_sources, &one.changelogs}) {
      for (InternalTopicSpec& topic : *topics) {
        const auto count = group->configured.partitions.find(topic.name);
        if (count != group->configured.partitions.end()) topic.partitions = count->second;
      }
    }
  }
  for (const auto& [id, member] : group->members()) {
    answer.members.push_back({member->id, member->shown_epoch(), member->rack, member->client_id,
                              member->client_host, member->details, member->assigned,
                              member->target, member->instance_id, member->offsets,
                              member->end_offsets});
  }
  if (base->last_rebalance != nullptr) answer.last_rebalance = *base->last_rebalance;
  answer.offsets_expire_ms = base->first_expiry(table_.options);
  if (group->configured.problem.has_value()) answer.not_ready_reason = problem_of(*group).detail;
  table_.reply(base, token, std::move(answer), effects);
}

void StreamsProtocol::tick(Now now, Effects& effects) {
  while (const auto due = timers_.take_due(now.steady)) {
    // Counts as a new rebalance even during another one, so that operators see this reason.
    due->group->rebalancing = false;
    if (due->is_session) {
      remove_member(*due->group, *due->member, RebalanceKind::kSessionExpired,
                    "sent no heartbeat within its session timeout", now, effects);
    } else {
      remove_member(*due->group, *due->member, RebalanceKind::kRevocationTimedOut,
                    "did not give up its revoked tasks within its rebalance timeout", now, effects);
    }
  }
}

void StreamsProtocol::remove_member(StreamsGroup& group, StreamsMember& member, RebalanceKind kind,
                                    const char* why, Now now, Effects& effects) {
  bump_epoch(group, kind, absl::StrCat("member ", shown_id(member.id), " ", why), now, effects);
  timers_.remove(member);
  group.remove(member);
  if (group.size() == 0) {
    // Stores the time from which the offsets' retention counts.
    group.complete_assignment(now.wall.time_since_epoch().count());
    group.shutdown_by.reset();
  }
  append_changes(group, now, effects);
}

// One rebalance lasts until the group is stable or empty, however many epochs it takes. A step that
// has several reasons bumps the epoch once.
void StreamsProtocol::bump_epoch(StreamsGroup& group, RebalanceKind kind, std::string text, Now now,
                                 Effects& effects) {
  if (std::exchange(group.changes.group, true)) return;
  if (!std::exchange(group.rebalancing, true)) {
    table_.begin_rebalance(group.base, kind, std::move(text), group.epoch, now, effects);
  }
  ++group.epoch;
  group.epoch_began = now.steady;
}

void StreamsProtocol::append_changes(StreamsGroup& group, Now now, Effects& effects) {
  std::vector<LogRecord> records = streams_records(group, std::exchange(group.changes, {}));
  if (records.empty()) return;
  Group& base = group.base;
  base.state = group.state();
  base.state_timestamp_ms = group.assignment_ms;
  if (base.state == GroupState::kStable || base.state == GroupState::kEmpty) {
    const bool was_rebalancing = std::exchange(group.rebalancing, false);
    if (was_rebalancing && base.state == GroupState::kStable) table_.complete_rebalance();
  }
  table_.append_state(base, std::move(records), now, effects);
}

}  // namespace barnabas::group
