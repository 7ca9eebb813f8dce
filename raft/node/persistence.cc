#include "raft/node/persistence.h"

#include <glog/logging.h>

#include "common/status.h"

namespace barnabas::raft {
namespace {

// The last synced round is saved in the vote file (S6) once the log has been idle for kQuiet, and
// every kRememberRoundEvery under constant load.
constexpr Duration kQuiet = std::chrono::milliseconds(50);
constexpr Duration kRememberRoundEvery = std::chrono::milliseconds(1000);

// A vote counts only once both slots of the vote file hold it. A node that lost its only copy would
// follow the previous leader again, and help it commit entries that the new leader lacks.
bool keeps_vote(const HardState& slot, const HardState& state) {
  return !state.vote.has_value() || slot.term > state.term ||
         (slot.term == state.term && slot.vote == state.vote);
}

}  // namespace

absl::Status Persistence::recover() {
  VoteRecord record = std::move(storage_.record);
  storage_ = NodeStorage();
  storage_.record = std::move(record);
  ASSIGN_OR_RETURN(storage_, recover_storage(options_, disk_, loop_, machine_));
  return absl::OkStatus();
}

Recovered Persistence::take_recovered() {
  written_ = storage_.record.hard;
  return std::move(storage_.recovered);
}

bool Persistence::write(const Effects& effects) {
  if (effects.persist.has_value()) {
    storage_.record.hard = *effects.persist;
    ++hard_version_;
    record_changed_ = true;
    write_votes();
  }
  absl::Status status;
  if (effects.truncate_above.has_value()) {
    status = prepare_vote_file_for_truncation(*effects.truncate_above);
    if (status.ok()) status = storage_.log->truncate_above(*effects.truncate_above);
  }
  if (status.ok() && !effects.append.empty()) {
    const LogIndex below{effects.append.front().index.value() - 1};
    status = storage_.log->append(effects.append, *driver_.core().log().term_at(below));
  }
  sync_again_ = sync_again_ || effects.sync_again;
  if (status.ok()) return true;
  trouble_.storage_failed(status);
  return false;
}

void Persistence::write_formation(FormationState state, const FoundingConfiguration& founding) {
  storage_.record.formation = state;
  storage_.record.founding = founding;
  ++formation_version_;
  record_changed_ = true;
  write_votes();
}

// Before a truncation, the vote file must drop any round that reaches past `keep`. It must also
// have the current term: peers may remember acknowledgements from an older one (acquaintances.h).
absl::Status Persistence::prepare_vote_file_for_truncation(LogIndex keep) {
  const bool term_is_durable = hard_durable_version_ == hard_version_;
  if (storage_.record.last_round.end > keep.next()) {
    storage_.record.last_round = {keep.next(), keep.next(), 0};
  } else if (term_is_durable) {
    return absl::OkStatus();
  }
  return storage_.votes->write_and_wait(storage_.record);
}

void Persistence::write_votes() {
  if (!record_changed_ || storage_.votes->writing()) return;
  record_changed_ = false;
  storage_.record.last_round = storage_.log->round();
  storage_.votes->write(storage_.record, loop_,
                        [this, hard = hard_version_, formation = formation_version_,
                         state = storage_.record.hard](const absl::Status& status) {
                          if (!status.ok()) {
                            trouble_.storage_failed(status);
                            return;
                          }
                          const HardState before = std::exchange(written_, state);
                          if (keeps_vote(before, state)) {
                            votes_written(hard, formation);
                            if (driver_.running()) driver_.feed(HardStateDone{state});
                          } else {
                            record_changed_ = true;  // once more, into the other slot
                          }
                          write_votes();
                        });
}

void Persistence::votes_written(uint64_t hard_version, uint64_t formation_version) {
  CHECK_GE(hard_version, hard_durable_version_);
  hard_durable_version_ = hard_version;
  callbacks_.hard_state_durable(hard_version);
  if (formation_version > formation_durable_version_) {
    formation_durable_version_ = formation_version;
    callbacks_.formation_durable();
  }
}

// One sync at a time. Appends that arrive meanwhile share the next one.
void Persistence::sync_log() {
  if (!driver_.running() || storage_.log->syncing()) return;
  if (!needs_sync()) return;
  sync_again_ = false;
  if (loop_.now() < round_remembered_ + kRememberRoundEvery) {
    round_timer_.cancel();
  }
  storage_.log->sync(driver_.core().log().last(),
                     [this, life = driver_.life(), issued_in = driver_.core().term()](
                         const absl::Status& status, EntryId last) {
                       if (life != driver_.life() || !driver_.running()) return;
                       if (!status.ok()) {
                         trouble_.storage_failed(status);
                         return;
                       }
                       driver_.feed(AppendDone{last, issued_in});
                       if (!driver_.running()) return;
                       sync_log();
                       if (!round_timer_.pending()) {
                         round_timer_.after(kQuiet, [this] { remember_round(); });
                       }
                     });
}

void Persistence::remember_round() {
  round_remembered_ = loop_.now();
  if (!driver_.running() || storage_.record.last_round == storage_.log->round()) return;
  record_changed_ = true;
  write_votes();
}

absl::StatusOr<LogIndex> Persistence::drop_log_through(LogIndex target,
                                                       const ConfigurationAt& held) {
  if (held.index > storage_.record.configuration.index) {
    storage_.record.configuration = held;  // the only copy if the snapshots are lost
    RETURN_IF_ERROR(storage_.votes->write_and_wait(storage_.record));
  }
  return storage_.log->drop_below(target.next());
}

// The snapshot is already durable. After a crash from here on, the next start completes the
// installation (node_storage.cc), because the log lacks the newest snapshot's last entry.
absl::Status Persistence::install(const SnapshotOffer& snapshot) {
  ASSIGN_OR_RETURN(const std::string content, storage_.snapshots->load(snapshot.last));
  storage_.record.last_round = install_marker(snapshot.last.index);
  RETURN_IF_ERROR(storage_.votes->write_and_wait(storage_.record));
  RETURN_IF_ERROR(machine_.restore(snapshot.last.index, snapshot.last.term, content));
  RETURN_IF_ERROR(machine_.flush());
  RETURN_IF_ERROR(storage_.log->restart_behind(snapshot.last));
  // Clear the install marker before any append, or recovery would discard the new entries.
  storage_.record.last_round = storage_.log->round();
  if (snapshot.configuration.index > storage_.record.configuration.index) {
    storage_.record.configuration = snapshot.configuration;
  }
  return storage_.votes->write_and_wait(storage_.record);
}

}  // namespace barnabas::raft
