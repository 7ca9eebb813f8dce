#include "broker/group/shard.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/group/group_commands.h"
#include "broker/group/kinds.h"
#include "broker/group/offsets/offset_commands.h"
#include "broker/group/state/group_sizes.h"
#include "broker/group/state/refusals.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::group {

using kafka::ErrorCode;

// The parts of a shard.
class Coordination {
 public:
  Coordination(Options options, Random& random) : table(options), membership(table, random) {
    add_kinds(table, membership, random);
  }

  // Drops all state, and fails all open requests with `error`.
  void drop(ErrorCode error, Effects& effects) {
    for (const Answer& decided : table.uncommitted.drop()) {
      effects.answers.push_back({decided.token, failure(decided.result, error)});
    }
    for (const auto& kind : table.kinds) kind->drop(error, effects);
    table.clear();
    transactional.clear();
    retention.reset();
  }

  GroupTable table;
  Membership membership;
  TransactionalOffsets transactional{table};
  OffsetCommands offsets{table, transactional};
  GroupCommands groups{table, membership};
  std::optional<Timers::Handle> retention;
  ErrorCode closed = ErrorCode::kCoordinatorLoadInProgress;  // for all commands; kNone: active
};

Shard::Shard(Options options, Random& random)
    : coordination_(std::make_unique<Coordination>(options, random)) {}
Shard::~Shard() = default;

// ---- Loading ----

absl::Status Shard::replay(std::string_view key, std::optional<std::string_view> value) {
  absl::StatusOr<DecodedRecord> record = decode_record(key, value);
  if (!record.ok()) return record.status();
  GroupTable& table = coordination_->table;
  if (auto* offset = std::get_if<OffsetRecord>(&*record)) {
    table.pending_offsets.supersede(offset->group, offset->change);
    table.find_or_create(offset->group).offsets.commit(std::move(offset->change), 0);
  } else if (auto* stored = std::get_if<GroupRecord>(&*record)) {
    Group& group = table.find_or_create(stored->group);
    if (stored->value.has_value()) {
      group.load(*std::move(stored->value));
    } else {
      group.forget_membership();
    }
  } else {
    for (const auto& kind : table.kinds) RETURN_IF_ERROR(kind->replay(key, value));
  }
  return absl::OkStatus();
}

void Shard::loading() { coordination_->table.pending_offsets.clear(); }

absl::Status Shard::replay_transactional(ProducerId producer, std::string_view key,
                                         std::optional<std::string_view> value) {
  absl::StatusOr<DecodedRecord> record = decode_record(key, value);
  if (!record.ok()) return record.status();
  if (auto* offset = std::get_if<OffsetRecord>(&*record)) {
    coordination_->table.pending_offsets.add(producer, offset->group, std::move(offset->change));
  }
  return absl::OkStatus();
}

void Shard::replay_marker(ProducerId producer, bool commit) {
  coordination_->transactional.apply_marker(producer, commit);
}

void Shard::loaded(Now now, Effects& effects) {
  GroupTable& table = coordination_->table;
  CHECK(coordination_->closed == ErrorCode::kCoordinatorLoadInProgress) << "loaded twice";
  coordination_->closed = ErrorCode::kNone;
  for (const auto& kind : table.kinds) kind->loaded(now, effects);
  coordination_->retention = table.timers.add({Due::Kind::kRetention, nullptr, nullptr, nullptr});
  table.timers.set(*coordination_->retention, now.steady + table.options.retention_check_interval);
}

// ---- Commands ----

void Shard::handle(Token token, Command command, Now now, Effects& effects) {
  if (!active()) return effects.answers.push_back({token, refused(command, coordination_->closed)});
  if (dispatch(coordination_->offsets, token, command, now, effects) ||
      dispatch(coordination_->transactional, token, command, now, effects) ||
      dispatch(coordination_->groups, token, command, now, effects)) {
    return;
  }
  for (const auto& kind : coordination_->table.kinds) {
    if (kind->try_handle(token, command, now, effects)) return;
  }
  LOG(FATAL) << "no group kind handles command " << command.index();
}

void Shard::partitions_deleted(const TopicPartitions& deleted, Now now, Effects& effects) {
  if (!active()) return;
  coordination_->offsets.partitions_deleted(deleted, now, effects);
  if (!deleted.partitions.empty()) return;
  for (const auto& kind : coordination_->table.kinds)
    kind->topic_deleted(deleted.topic, now, effects);
}

void Shard::reconcile_topics(Now now, Effects& effects) {
  if (active()) coordination_->offsets.reconcile(now, effects);
}

// ---- The log ----

void Shard::committed(AppendId id, Now now, Effects& effects) {
  coordination_->table.uncommitted.commit_through(id, now, effects);
}

void Shard::append_failed(AppendId id, ErrorCode error, Effects& effects) {
  reached("group: an append failed");
  if (!coordination_->table.uncommitted.knows(id)) return;
  coordination_->drop(error == ErrorCode::kNotLeaderOrFollower
                          ? ErrorCode::kNotCoordinator
                          : ErrorCode::kCoordinatorNotAvailable,
                      effects);
  coordination_->closed = ErrorCode::kCoordinatorLoadInProgress;
  effects.reload = true;
}

void Shard::append_refused(AppendId id, ErrorCode error, Effects& effects) {
  coordination_->transactional.refused(id, error, effects);
}

void Shard::resign(Effects& effects) {
  coordination_->drop(ErrorCode::kNotCoordinator, effects);
  coordination_->closed = ErrorCode::kNotCoordinator;
}

// ---- Time ----

std::optional<Instant> Shard::next_deadline() const {
  std::optional<Instant> first = coordination_->table.timers.earliest();
  for (const auto& kind : coordination_->table.kinds) {
    const std::optional<Instant> deadline = kind->next_deadline();
    if (deadline.has_value() && (!first.has_value() || *deadline < *first)) first = deadline;
  }
  return first;
}

void Shard::tick(Now now, Effects& effects) {
  GroupTable& table = coordination_->table;
  while (const std::optional<Due> due = table.timers.take_due(now.steady)) {
    if (due->kind != Due::Kind::kRetention) {
      coordination_->membership.due(*due, now, effects);
      continue;
    }
    coordination_->offsets.expire(now, effects);
    coordination_->offsets.reconcile(now, effects);
    table.timers.set(*coordination_->retention,
                     now.steady + table.options.retention_check_interval);
  }
  for (const auto& kind : table.kinds) kind->tick(now, effects);
}

void Shard::limit_appends(size_t bytes) { coordination_->table.options.max_append_bytes = bytes; }

// ---- Inspection ----

bool Shard::active() const { return coordination_->closed == ErrorCode::kNone; }

Statistics Shard::statistics() const {
  Statistics statistics = coordination_->table.counted;
  coordination_->table.each_group([&](const ListedGroup& group, size_t members) {
    ++statistics.groups_by_state[static_cast<size_t>(group.state)];
    ++statistics.groups_by_type[static_cast<size_t>(group.type)];
    statistics.members += members;
  });
  for (const auto& [name, group] : coordination_->table.groups()) {
    statistics.offsets += group->offsets.committed_count();
  }
  return statistics;
}

void Shard::each_group(
    absl::FunctionRef<void(std::string_view group, GroupState state, size_t members)> visit) const {
  coordination_->table.each_group(
      [&](const ListedGroup& group, size_t members) { visit(group.group, group.state, members); });
}

void Shard::each_offset(absl::FunctionRef<void(std::string_view group, std::string_view topic,
                                               int32_t partition, int64_t offset)>
                            visit) const {
  for (const auto& [name, group] : coordination_->table.groups()) {
    for (const auto& [topic, partitions] : group->offsets.committed()) {
      for (const auto& [partition, offset] : partitions) {
        visit(name, topic, partition, offset.offset);
      }
    }
  }
}

bool Shard::has_group(std::string_view group) const {
  GroupTable& table = coordination_->table;
  return table.lookup(group) != nullptr || table.kind_of(group) != nullptr;
}

size_t Shard::growth_by(const CommitOffsetsCommand& command) const {
  const Group* group = coordination_->table.lookup(command.group);
  size_t bytes = 0;
  for (const TopicOffsetsToCommit& topic : command.topics) {
    for (const OffsetToCommit& offset : topic.partitions) {
      const StoredOffset* stored =
          group == nullptr ? nullptr : group->offsets.find_committed(topic.topic, offset.partition);
      const size_t metadata = offset.metadata.size();
      if (command.transaction.has_value()) {
        bytes += pending_offset_bytes(command.group, topic.topic) + metadata;
      } else if (stored == nullptr) {
        bytes += 2 * kOffsetBytes + topic.topic.size() + metadata;
      } else {
        bytes += metadata - std::min(metadata, stored->metadata.size());
      }
    }
  }
  return bytes;
}

void Shard::each_size(absl::FunctionRef<void(std::string_view group, size_t bytes)> visit) const {
  for (const auto& [name, group] : coordination_->table.groups()) {
    visit(name, group_bytes(name) + group->bytes());
  }
  for (const auto& kind : coordination_->table.kinds) kind->each_size(visit);
  coordination_->table.pending_offsets.each_of_all(
      [&](const std::string& group, const std::string& topic, int32_t, const StoredOffset& offset) {
        visit(group, pending_offset_bytes(group, topic) + offset.metadata.size());
      });
}

std::string Shard::stored_state() const {
  std::string out;
  for (const auto& [name, group] : coordination_->table.groups()) {
    for (const auto& [topic, partitions] : group->offsets.committed()) {
      for (const auto& [partition, offset] : partitions) {
        absl::StrAppend(&out, "offset ", name, " ", topic, "-", partition, " ", offset.offset, " ",
                        offset.leader_epoch, " '", absl::CHexEscape(offset.metadata), "' ",
                        offset.commit_timestamp_ms, " ", offset.expire_timestamp_ms,
                        offset.topic_id.is_none() ? "" : " " + offset.topic_id.text(), "\n");
      }
    }
    const bool settled = group->state == GroupState::kStable || group->state == GroupState::kEmpty;
    if (!settled || !group->record_committed || group->modern != nullptr) continue;
    const StoredGroup stored = group->to_store(nullptr);
    absl::StrAppend(&out, "group ", name, " ", stored.protocol_type, " ", stored.generation, " ",
                    stored.protocol.value_or("-"), " ", stored.leader.value_or("-"), " ",
                    stored.state_timestamp_ms);
    for (const StoredMember& member : stored.members) {
      absl::StrAppend(&out, " [", member.member_id, " ", member.instance_id.value_or("-"), " ",
                      member.client_id, " ", member.client_host, " ", member.rebalance_timeout_ms,
                      " ", member.session_timeout_ms, " '", absl::CHexEscape(member.subscription),
                      "' '", absl::CHexEscape(member.assignment), "']");
    }
    out.push_back('\n');
  }
  for (const auto& kind : coordination_->table.kinds) kind->add_stored_state(out);
  return out;
}

}  // namespace barnabas::group
