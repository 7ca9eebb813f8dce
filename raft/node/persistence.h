// Owns the node's files and makes every write to the vote file and the log. It batches writes and
// tells the core when they are durable.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <optional>
#include <string>
#include <utility>

#include "common/timer.h"
#include "raft/node/core_driver.h"
#include "raft/node/disk_trouble.h"
#include "raft/node/node.h"
#include "raft/node/node_storage.h"

namespace barnabas::raft {

class Persistence {
 public:
  // Called in this order after a write of the vote file, before the core is told of it.
  struct Callbacks {
    absl::AnyInvocable<void(uint64_t hard_version)> hard_state_durable;
    Task formation_durable;
  };
  Persistence(const Options& options, storage::Disk& disk, Executor& loop, StateMachine& machine,
              CoreDriver& driver, DiskTrouble& trouble, Callbacks callbacks)
      : options_(options),
        disk_(disk),
        loop_(loop),
        machine_(machine),
        driver_(driver),
        trouble_(trouble),
        callbacks_(std::move(callbacks)),
        round_timer_(loop) {}

  // Closes any open files and runs recover_storage(). After a failure record() keeps its value, and
  // there is no log or snapshot store.
  absl::Status recover();
  const Recovered& recovered() const { return storage_.recovered; }
  // Hands the result of recover() to a new core.
  Recovered take_recovered();
  // See NodeStorage::wanted.
  const std::optional<LogIndex>& wanted() const { return storage_.wanted; }
  const std::string& why_wanted() const { return storage_.why_wanted; }

  // Includes changes that are not durable yet.
  const VoteRecord& record() const { return storage_.record; }
  bool formed() const { return record().formation == FormationState::kFormed; }
  // Empty until the cluster is formed.
  std::string cluster_id() const { return formed() ? record().founding.cluster_id : ""; }
  const LogStore& log() const { return *storage_.log; }
  SnapshotStore& snapshots() { return *storage_.snapshots; }
  const SnapshotStore& snapshots() const { return *storage_.snapshots; }

  // Writes the hard state and the log changes of one step. False: it has reported a failure.
  bool write(const Effects& effects);
  void write_formation(FormationState state, const FoundingConfiguration& founding);
  // Counts the hard states passed to write().
  uint64_t hard_version() const { return hard_version_; }
  bool needs_sync() const { return storage_.log->dirty() || sync_again_; }
  void sync_log();

  // Deletes whole log segments up to `target`. `held` is the configuration at `target`. Returns the
  // first remaining index.
  absl::StatusOr<LogIndex> drop_log_through(LogIndex target, const ConfigurationAt& held);
  // Replaces the applied state and the log with a snapshot that is already in snapshots().
  absl::Status install(const SnapshotOffer& snapshot);

 private:
  absl::Status prepare_vote_file_for_truncation(LogIndex keep);
  void write_votes();
  void votes_written(uint64_t hard_version, uint64_t formation_version);
  void remember_round();

  const Options& options_;
  storage::Disk& disk_;
  Executor& loop_;
  StateMachine& machine_;
  CoreDriver& driver_;
  DiskTrouble& trouble_;
  Callbacks callbacks_;
  NodeStorage storage_;

  // Hard state and formation state share the vote file. Versions track what each write covered.
  uint64_t hard_version_ = 0;
  uint64_t hard_durable_version_ = 0;
  uint64_t formation_version_ = 0;
  uint64_t formation_durable_version_ = 0;
  bool record_changed_ = false;
  HardState written_;  // the last one written; startup writes it to both slots
  bool sync_again_ = false;
  Timer round_timer_;
  Instant round_remembered_;
};

}  // namespace barnabas::raft
