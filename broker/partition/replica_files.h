// Opens, creates and retires the directories of replicas. Every function waits for the disk, and
// runs on the files thread, except during startup and a clean stop, when that thread has no job.

#pragma once

#include <map>
#include <set>

#include "broker/partition/log_dir_storage.h"
#include "broker/partition/replica_table.h"

namespace barnabas::partition {

// The replicas that recovery could not open.
struct UnopenedReplicas {
  std::map<TopicPartition, ReplicaDirectory> damaged;
  std::set<TopicPartition> may_pass;    // of those, the ones whose error was no damage
  std::set<Checkpoints::Name> missing;  // had records in the previous run, and no directory now
  std::vector<ReplicaDirectory> without_topic_id;
};

// An offline replica's files.
struct OfflineLog {
  ReplicaDirectory directory;
  Shell fenced = nullptr;      // while it still has them open
  CheckpointView closed = {};  // valid once it has closed them
};

struct NewReplica {
  TopicPartition id;
  std::string topic;
  metadata::TopicSettings settings;
  bool may_lose_records = false;  // it may start empty although its copy in the trash is lost
  enum class Trash { kNoCopy, kKept, kLost } trash = Trash::kNoCopy;
  bool has_directory = false;
  absl::StatusOr<Shell> opened{};
};

struct Retirement {
  ReplicaDirectory directory;
  bool stray = false;
  bool forget = false;      // remove its checkpoint entries
  bool keep = false;        // keep the directory until an operator removes it
  std::string suffix = {};  // if set, it ends the directory's new name (old_copies.h)
  // If set, the replica in this slot is closed and goes to the trash. An empty slot stands for a
  // lost copy. The other members apply if the directory does not get there.
  std::shared_ptr<Shell> to_trash = nullptr;
  bool from_trash = false;  // `forget` then removes its line; else the line marks a lost copy
  uint64_t number = 0;      // set by ReplicaLifecycle
};

class ReplicaFiles {
 public:
  ReplicaFiles(PartitionEnvironment environment, LogDirStorage& directory, LogStarts& log_starts,
               ActiveReplicas& active, std::unique_ptr<Random> random);

  // See ReplicaManager::recover(). Inserts the replicas that it opens into `table`.
  absl::StatusOr<UnopenedReplicas> recover(bool clean, RecoveryProgress* progress,
                                           ReplicaTable& table);
  // Shortens `step` to the replicas that it had time for, at least one. A replica that has a copy
  // in the trash gets that.
  void create(std::vector<NewReplica>& step);
  void retire(const std::vector<Retirement>& step);
  // Opens a log that this process has closed, here or before it was copied. `clean`: closing
  // worked.
  absl::StatusOr<Shell> reopen(const ReplicaDirectory& replica, const Checkpoints::Known& known,
                               bool clean);
  // Recovers an offline replica's log. One that this process has served is opened only with all its
  // committed records, also if it is the only replica. Updates `log` for the next attempt.
  absl::StatusOr<Shell> open_again(OfflineLog& log);
  // Prevents the next start from opening the replica.
  void mark_damaged(const ReplicaDirectory& replica);

 private:
  enum class Origin { kCleanStop, kCrash, kJustCreated, kFenced };

  absl::StatusOr<Shell> open(const TopicPartition& id, const std::string& topic,
                             const std::string& path, Origin origin, Checkpoints::Known known,
                             const metadata::TopicSettings& settings,
                             const storage::JournaledTails& tails);
  absl::Status remove_replayed_journals(const storage::JournaledTails& journaled,
                                        const UnopenedReplicas& unopened);

  // ---- replica_files_trash.cc ----
  absl::Status load_trash();
  absl::StatusOr<TrashedCopy> close_for_trash(const ReplicaDirectory& replica, Shell shell);
  void move_to_trash(const std::vector<const Retirement*>& step);
  void note_removed_from_trash(const std::vector<const Retirement*>& step);
  void restore(std::vector<NewReplica>& step, const TrashedCopies::Copies& copies);

  PartitionEnvironment environment_;
  LogDirStorage& directory_;
  storage::Disk& disk_ = directory_.disk();
  const std::unique_ptr<Random> random_;
  storage::JournaledTails unsaved_;  // of unopened logs, if the disk had no room for them
};

}  // namespace barnabas::partition
