#include "broker/share/state/machine.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/share/state/records.h"
#include "common/probe.h"
#include "common/refusals.h"
#include "common/status.h"

namespace barnabas::share {
namespace {

using kafka::ErrorCode;

int32_t next_epoch(int32_t epoch) { return epoch == INT32_MAX ? 0 : epoch + 1; }

bool is_valid(const Command& command) {
  const auto& [partition, group] = command.key;
  if (group.empty() || group.size() > kMaxGroupIdBytes || partition.index.value() < 0) return false;
  const bool from_leader =
      command.kind == Command::Kind::kRead || command.kind == Command::Kind::kWrite;
  const int64_t lowest_start = command.kind == Command::Kind::kWrite ? 0 : -1;
  return command.start >= lowest_start && command.start <= kMaxOffset &&
         command.state_epoch >= -1 && (!from_leader || command.leader_epoch >= 0);
}

bool is_from_deposed_leader(const Command& command, int32_t leader_epoch) {
  INJECTED_BUG("share: a deposed leader may write", return false);
  return command.leader_epoch < leader_epoch;
}

}  // namespace

void StateFacts::add(const StateFacts& other) {
  positions.insert(positions.end(), other.positions.begin(), other.positions.end());
  states += other.states;
  writes += other.writes;
}

void Machine::Entry::merge(int64_t start, const std::vector<StateBatch>& batches) {
  if (start < 0) return;
  started = true;
  state.merge(start, batches);
  since_snapshot.merge(state.start(), batches);
}

// After clean elections this changes nothing: the state covers only committed records, and every
// later epoch begins after them.
void Machine::Entry::truncate(const std::vector<EpochBoundary>& boundaries) {
  if (boundaries.empty() || !started || leader_epoch < 0) return;
  INJECTED_BUG("share: the state outlives a truncation of the log", return);
  const auto boundary = std::find_if(boundaries.begin(), boundaries.end() - 1,
                                     [&](const auto& one) { return one.epoch <= leader_epoch; });
  // An update cannot move the state back, so the next record must be a snapshot.
  if (state.truncate(boundary->end)) update_cost = state.size();
}

// ---- The log ----

absl::Status Machine::replay(std::string_view key, std::optional<std::string_view> value) {
  ASSIGN_OR_RETURN(std::optional<StateRecord> record, decode_record(key, value));
  if (!record.has_value()) return absl::OkStatus();
  const bool snapshot = record->type == RecordType::kSnapshot;
  auto found = entries_.find(record->key);
  if (!record->value.has_value()) {
    if (snapshot && found != entries_.end()) forget(found);
    return absl::OkStatus();
  }
  RecordValue& stored = *record->value;
  if (snapshot) {
    found =
        entries_
            .insert_or_assign(std::move(record->key), Entry{.state_epoch = stored.state_epoch,
                                                            .snapshot_epoch = stored.snapshot_epoch,
                                                            .created_ms = stored.created_ms})
            .first;
  } else if (found == entries_.end() || found->second.snapshot_epoch != stored.snapshot_epoch) {
    return absl::OkStatus();  // compaction has removed its snapshot, so a newer one follows
  }
  Entry& entry = found->second;
  entry.leader_epoch = stored.leader_epoch;
  entry.dead_letter_error = std::move(stored.dead_letter_error);
  entry.merge(stored.start, stored.batches);
  if (snapshot) entry.since_snapshot = StoredState(entry.state.start());
  return absl::OkStatus();
}

void Machine::append(std::vector<coordinator::LogRecord> records, Now now, Effects& effects) {
  uncommitted_.append(std::move(records), now.wall, [](Now, Effects&) {}, effects);
}

// Writes a snapshot once the updates since the last one have cost as much as it does. A small state
// is therefore always written whole.
void Machine::store(const Key& key, Entry& entry, Now now, Effects& effects) {
  CHECK(closed_ == ErrorCode::kNone) << "a state is stored before the log is loaded";
  entry.update_cost += entry.since_snapshot.size() + 1;
  const bool snapshot = entry.update_cost >= entry.state.size();
  if (snapshot) {
    entry.snapshot_epoch = next_epoch(entry.snapshot_epoch);
    entry.since_snapshot = StoredState(entry.state.start());
    entry.update_cost = 0;
  }
  std::vector<coordinator::LogRecord> records;
  records.push_back(encode_record(
      {snapshot ? RecordType::kSnapshot : RecordType::kUpdate, key,
       RecordValue{.snapshot_epoch = entry.snapshot_epoch,
                   .state_epoch = entry.state_epoch,
                   .leader_epoch = entry.leader_epoch,
                   .start = entry.start(),
                   .created_ms = entry.created_ms,
                   .written_ms = now.wall.time_since_epoch().count(),
                   .batches = (snapshot ? entry.state : entry.since_snapshot).batches(),
                   .dead_letter_error = entry.dead_letter_error}}));
  append(std::move(records), now, effects);
}

auto Machine::erase(Entries::iterator entry, Now now, Effects& effects) -> Entries::iterator {
  append({encode_record({RecordType::kSnapshot, entry->first, std::nullopt}),
          encode_record({RecordType::kUpdate, entry->first, std::nullopt})},
         now, effects);
  return forget(entry);
}

auto Machine::forget(Entries::iterator entry) -> Entries::iterator {
  first_state_epoch_ = std::max(first_state_epoch_, next_epoch(entry->second.state_epoch));
  return entries_.erase(entry);
}

void Machine::committed(coordinator::AppendId id, Now now, Effects& effects) {
  uncommitted_.commit_through(id, now, effects);
}

void Machine::append_failed(coordinator::AppendId id, ErrorCode /*error*/, Effects& effects) {
  if (!uncommitted_.knows(id)) return;
  drop(ErrorCode::kCoordinatorLoadInProgress, effects);
  effects.reload = true;
}

void Machine::resign(Effects& effects) { drop(ErrorCode::kNotCoordinator, effects); }

void Machine::drop(ErrorCode error, Effects& effects) {
  closed_ = error;
  entries_.clear();
  for (const auto& open : uncommitted_.drop()) {
    effects.answers.push_back({open.token, {.error = error}});
  }
}

void Machine::topics_changed(const std::set<Uuid>& ids, bool /*trash_changed*/, Now now,
                             Effects& effects) {
  for (const Uuid& id : ids) {
    auto entry = entries_.lower_bound({{id, PartitionIndex{0}}, ""});
    while (entry != entries_.end() && entry->first.partition.topic == id) {
      entry = options_.partition_exists(entry->first.partition) ? std::next(entry)
                                                                : erase(entry, now, effects);
    }
  }
}

void Machine::reconcile_topics(Now now, Effects& effects) {
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    // If a topic's last partition exists, so do its others.
    const auto next_topic =
        entries_.lower_bound({{entry->first.partition.topic, PartitionIndex{INT32_MAX}}, ""});
    if (next_topic != entry && options_.partition_exists(std::prev(next_topic)->first.partition)) {
      entry = next_topic;
      continue;
    }
    entry = options_.partition_exists(entry->first.partition) ? std::next(entry)
                                                              : erase(entry, now, effects);
  }
}

// ---- Commands ----

void Machine::handle(coordinator::Token token, Command command, Now now, Effects& effects) {
  if (closed_ != ErrorCode::kNone) return effects.answers.push_back({token, {.error = closed_}});
  Result result = run(command, now, effects);
  coordinator::AppendId after = uncommitted_.next() - 1;
  INJECTED_BUG("share: the coordinator responds before the commit", after = 0);
  uncommitted_.answer_after(after, {token, std::move(result)}, effects);
}

Result Machine::run(Command& command, Now now, Effects& effects) {
  if (!is_valid(command)) return {.error = ErrorCode::kInvalidRequest};
  const auto found = entries_.find(command.key);
  Entry* const entry = found == entries_.end() ? nullptr : &found->second;
  switch (command.kind) {
    case Command::Kind::kInitialize:
      return {.error = initialize(command, now, effects)};
    case Command::Kind::kRead:
      if (entry == nullptr) return {.error = ErrorCode::kGroupIdNotFound};
      if (command.leader_epoch < entry->leader_epoch) {
        return {.error = ErrorCode::kFencedLeaderEpoch};
      }
      if (command.leader_epoch > entry->leader_epoch) entry->truncate(command.boundaries);
      entry->leader_epoch = command.leader_epoch;
      store(command.key, *entry, now, effects);
      return {.state_epoch = entry->state_epoch,
              .leader_epoch = entry->leader_epoch,
              .start = entry->start(),
              .batches = entry->state.batches()};
    case Command::Kind::kWrite:
      if (entry == nullptr) return {.error = ErrorCode::kFencedStateEpoch};
      return {.error = write(*entry, command, now, effects)};
    case Command::Kind::kDelete:
      if (entry != nullptr) erase(found, now, effects);
      return {};
    case Command::Kind::kSummarize:
      if (entry == nullptr) return {};
      if (now.steady - entry->held_at > kHeldKeyLifetime) entry->held = {};
      return summarize(*entry, now.wall);
  }
  return {.error = ErrorCode::kInvalidRequest};
}

ErrorCode Machine::initialize(const Command& command, Now now, Effects& effects) {
  if (!options_.partition_exists(command.key.partition)) return ErrorCode::kUnknownTopicOrPartition;
  int32_t epoch = first_state_epoch_;
  if (const auto found = entries_.find(command.key); found != entries_.end()) {
    if (command.start < 0) return ErrorCode::kNone;
    const int32_t stored = found->second.state_epoch;
    if (command.state_epoch >= 0 && command.state_epoch <= stored) {
      return ErrorCode::kFencedStateEpoch;
    }
    epoch = next_epoch(stored);
  } else if (entries_.size() >= options_.max_states) {
    return ErrorCode::kPolicyViolation;
  }
  Entry& entry = entries_[command.key];
  entry = {.state_epoch = std::max(epoch, command.state_epoch),
           .leader_epoch = command.start < 0 ? -1 : options_.leader_epoch(command.key.partition),
           .snapshot_epoch = entry.snapshot_epoch,
           .created_ms = now.wall.time_since_epoch().count()};
  entry.merge(command.start, {});
  store(command.key, entry, now, effects);
  return ErrorCode::kNone;
}

ErrorCode Machine::write(Entry& entry, Command& command, Now now, Effects& effects) {
  if (is_from_deposed_leader(command, entry.leader_epoch)) return ErrorCode::kFencedLeaderEpoch;
  if (command.state_epoch != entry.state_epoch || command.leader_epoch > entry.leader_epoch) {
    return ErrorCode::kFencedStateEpoch;
  }
  if (std::max(entry.state.size(), command.batches.size()) > kMaxRanges / 2) {
    StoredState trial = entry.state;
    trial.merge(command.start, command.batches);
    if (trial.size() > kMaxRanges) {
      note_refusal(SharedLimit::kShareState);
      return ErrorCode::kPolicyViolation;
    }
  }
  const int64_t start_before = entry.start();
  entry.merge(command.start, command.batches);
  CHECK_GE(entry.start(), start_before) << "a write has moved the start offset back";
  entry.dead_letter_error = std::move(command.dead_letter_error);
  entry.held = command.held;
  entry.held_at = now.steady;
  ++writes_;
  store(command.key, entry, now, effects);
  return ErrorCode::kNone;
}

Result Machine::summarize(const Entry& entry, WallTime now) {
  Result result{
      .state_epoch = entry.state_epoch, .leader_epoch = entry.leader_epoch, .start = entry.start()};
  for (const auto& [first, end, progress] : entry.state.batches()) {
    if (progress.stage == Progress::Stage::kComplete) {
      result.complete += end - first;
    } else if (progress.stage == Progress::Stage::kArchiving) {
      result.status.pending_dead_letters += end - first;
    } else if (progress.delivery_count > 0 &&
               progress.retry_at_ms > now.time_since_epoch().count()) {
      result.status.waiting += end - first;
    }
  }
  result.status.held = entry.held;
  if (result.status.pending_dead_letters > 0) {
    result.status.dead_letter_error = entry.dead_letter_error;
  }
  return result;
}

void Machine::add_facts(StateFacts& facts) const {
  facts.writes += writes_;
  if (closed_ != ErrorCode::kNone) return;
  facts.states += entries_.size();
  for (const auto& [key, entry] : entries_) {
    if (!entry.started) continue;
    const Result summary = summarize(entry, WallTime());
    facts.positions.push_back({key, summary.leader_epoch, summary.start, summary.complete,
                               summary.status.pending_dead_letters,
                               !summary.status.dead_letter_error.empty()});
  }
}

}  // namespace barnabas::share
