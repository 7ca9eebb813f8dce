#include "broker/group/shard.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <utility>

#include "broker/group/classic/classic_groups.h"
#include "broker/group/consumer/consumer_protocol.h"
#include "broker/group/group_commands.h"
#include "broker/group/group_memory.h"
#include "broker/group/offsets/offset_commands.h"
#include "broker/group/share/share_groups.h"
#include "broker/group/streams/streams_protocol.h"
#include "common/escape.h"
#include "common/probe.h"
#include "common/status.h"
#include "common/topic_names.h"

namespace barnabas::group {

using kafka::ErrorCode;

namespace {

// Kinds with groups in the GroupTable come before the classic kind, which takes every classic
// request that reaches it and erases the groups that are still unused after a load.
void add_kinds(GroupTable& table, Membership& classic, Random& random) {
  table.kinds.push_back(std::make_unique<ConsumerProtocol>(table, classic, random));
  table.kinds.push_back(std::make_unique<StreamsProtocol>(table, classic));
  table.kinds.push_back(std::make_unique<ClassicGroups>(table, classic));
  table.kinds.push_back(std::make_unique<ShareGroups>(table));
}

void add_statistics(const Statistics& from, Statistics& to) {
  for (size_t state = 0; state < from.groups_by_state.size(); ++state) {
    to.groups_by_state[state] += from.groups_by_state[state];
  }
  for (size_t type = 0; type < kGroupTypes; ++type) {
    to.groups_by_type[type] += from.groups_by_type[type];
  }
  to.members += from.members;
  to.offsets += from.offsets;
  for (size_t kind = 0; kind < kRebalanceKinds; ++kind) {
    to.rebalances[kind] += from.rebalances[kind];
  }
  to.completed_rebalances += from.completed_rebalances;
  to.offset_commits += from.offset_commits;
  to.expired_offsets += from.expired_offsets;
  to.deleted_groups += from.deleted_groups;
  to.target_assignments += from.target_assignments;
  to.fenced_members += from.fenced_members;
  to.upgrades += from.upgrades;
  to.downgrades += from.downgrades;
  to.share_initialization_failures += from.share_initialization_failures;
}

}  // namespace

void CoordinatorFacts::add(const CoordinatorFacts& other) {
  add_statistics(other.sums, sums);
  groups.insert(groups.end(), other.groups.begin(), other.groups.end());
}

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
  GroupMemory memory{table};
  std::optional<Timers::Handle> retention;
  ErrorCode closed = ErrorCode::kCoordinatorLoadInProgress;  // for all commands; kNone: active
};

Shard::Shard(const Options& options, Random& random)
    : coordination_(std::make_unique<Coordination>(options, random)) {}
Shard::~Shard() = default;

// ---- Loading ----

absl::Status Shard::replay(std::string_view key, std::optional<std::string_view> value) {
  absl::StatusOr<DecodedRecord> record = decode_record(key, value);
  if (!record.ok()) return record.status();
  GroupTable& table = coordination_->table;
  if (auto* offset = std::get_if<OffsetRecord>(&*record)) {
    table.pending_offsets.supersede(offset->group, offset->change);
    table.commit_offset(table.find_or_create(offset->group), std::move(offset->change), 0);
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

void Shard::loading(LeaderEpoch /*epoch*/) { coordination_->table.pending_offsets.clear(); }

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
  coordination_->memory.measure(now.steady);
}

// ---- Commands ----

void Shard::handle(Token token, Command command, Now now, Effects& effects) {
  const ErrorCode error =
      active() ? coordination_->memory.admit(command, now.steady) : coordination_->closed;
  if (error != ErrorCode::kNone) return effects.answers.push_back({token, refused(command, error)});
  if (dispatch(coordination_->offsets, token, command, now, effects) ||
      dispatch(coordination_->groups, token, command, now, effects)) {
    return;
  }
  for (const auto& kind : coordination_->table.kinds) {
    if (kind->try_handle(token, command, now, effects)) return;
  }
  LOG(FATAL) << "no group kind handles command " << command.index();
}

void Shard::topic_deleted(const std::string& topic, Now now, Effects& effects) {
  if (!active()) return;
  coordination_->offsets.topic_deleted(topic, now, effects);
  for (const auto& kind : coordination_->table.kinds) kind->topic_deleted(topic, now, effects);
}

void Shard::topics_changed(const std::set<Uuid>& ids, bool trash_changed, Now now,
                           Effects& effects) {
  // Without the trash, topic_deleted() has done the work.
  if (active() && trash_changed) coordination_->offsets.topics_changed(ids, now, effects);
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
  coordination_->memory.clear();
}

// ---- Time ----

std::optional<Instant> Shard::next_deadline() const {
  std::optional<Instant> first = coordination_->table.timers.earliest();
  for (const auto& kind : coordination_->table.kinds) {
    const std::optional<Instant> deadline = kind->next_deadline();
    if (deadline.has_value() && (!first.has_value() || *deadline < *first)) first = deadline;
  }
  if (!first.has_value()) return first;  // an active shard always has a deadline
  return std::min(*first, coordination_->memory.next_measurement());
}

void Shard::tick(Now now, Effects& effects) {
  GroupTable& table = coordination_->table;
  while (const std::optional<Due> due = table.timers.take_due(now.steady)) {
    if (due->kind != Due::Kind::kRetention) {
      coordination_->membership.due(*due, now, effects);
      continue;
    }
    if (now.may_expire) coordination_->offsets.expire(now, effects);
    coordination_->offsets.reconcile(now, effects);
    table.timers.set(*coordination_->retention,
                     now.steady + table.options.retention_check_interval);
  }
  for (const auto& kind : table.kinds) kind->tick(now, effects);
  GroupMemory& memory = coordination_->memory;
  if (memory.next_measurement() <= now.steady) memory.measure(now.steady);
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

void Shard::perform(const Effects& effects) {
  for (const RebalanceBegun& rebalance : effects.rebalances) {
    LOG(INFO) << "group " << rebalance.group << " rebalances (" << name_of(rebalance.reason.kind)
              << "): " << rebalance.reason.text << "; generation " << rebalance.reason.generation
              << " with " << rebalance.members << " members ends";
  }
  for (const std::string& line : effects.log_lines) LOG(INFO) << escape_text(line);
}

void Shard::add_facts(CoordinatorFacts& facts) const {
  add_statistics(statistics(), facts.sums);
  if (!active()) return;
  coordination_->table.each_group([&](const ListedGroup& group, size_t members) {
    facts.groups.push_back({group.group, group.state, members});
    const Group* const base = coordination_->table.lookup(group.group);
    if (base == nullptr || group.type == GroupType::kShare) return;
    facts.groups.back().positions = base->offsets.positions();
    if (members == 0) return;
    const Topics topics = base->topics().value_or(Topics());
    facts.groups.back().topics.assign(topics.begin(), topics.end());
  });
}

std::string Shard::stored_state() const {
  std::string out;
  const std::set<std::string> indexed = coordination_->table.groups_with_offsets(
      [](const std::string&, const Uuid&) { return true; });
  for (const auto& [name, group] : coordination_->table.groups()) {
    CHECK(group->offsets.committed().empty() || indexed.contains(name)) << name;
    for (const auto& [topic, partitions] : group->offsets.committed()) {
      for (const auto& [partition, offset] : partitions) {
        absl::StrAppend(&out, "offset ", name, " ", topic, "-", partition, " ", offset.offset, " ",
                        offset.leader_epoch, " '", absl::CHexEscape(offset.metadata), "' ",
                        offset.commit_timestamp_ms, " ", offset.expire_timestamp_ms,
                        offset.topic_id.is_none() ? "" : " " + offset.topic_id.text(), "\n");
      }
    }
    const bool is_idle = group->state == GroupState::kStable || group->state == GroupState::kEmpty;
    if (!is_idle || !group->record_committed || group->modern != nullptr) continue;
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
