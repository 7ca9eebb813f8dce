// The storage that the replicas of one log directory share: its DataDirectory, checkpoints, journal
// and flusher, and the state and failure of its disk.
//
//   open() -> ReplicaManager::recover(), which replays the old journal -> begin_journal()
//
// It outlives its replicas, and is destroyed after the disk loop has stopped. Any thread may
// call the accessors. The other functions run on the metadata loop, unless stated.

#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/str_cat.h>

#include <memory>
#include <string>
#include <vector>

#include "broker/partition/checkpoints.h"
#include "broker/partition/disk_watch.h"
#include "broker/partition/file_worker.h"
#include "broker/partition/partitions.h"
#include "broker/partition/trashed_copies.h"
#include "storage/disk/error_policy.h"
#include "storage/journal/flush_scheduler.h"
#include "storage/journal/replay.h"

namespace barnabas::partition {

using ReplicaDirectory = storage::DataDirectory::PartitionDirectory;

inline ReplicaDirectory directory_of(const metadata::TopicPartition& id, const std::string& topic) {
  return {absl::StrCat(topic, "-", id.index.value()), topic, id.index.value(), id.topic};
}

inline metadata::TopicPartition partition_of(const ReplicaDirectory& replica) {
  return {replica.topic_id, PartitionIndex(replica.partition)};
}

inline bool is_disk_failure(const absl::Status& status) {
  return storage::action_of(status) == storage::DiskAction::kGiveUp;
}

class LogDirStorage {
 public:
  struct Options {
    std::string path;
    BrokerId self;
    int64_t free_bytes_min = -1;  // log.dirs.free.min.bytes; negative: depends on the disk's size
    Duration flush_lag_max = Duration::max();  // a disk that stalls for longer has failed (S20)
    bool one_of_several = false;
  };

  // Locks and identifies the directory. Flushes run on `disk_loop`.
  static absl::StatusOr<std::unique_ptr<LogDirStorage>> open(Options options, storage::Disk& disk,
                                                             Executor& disk_loop, Random& random);

  const std::string& path() const { return data_->path(); }
  std::string path_of(const ReplicaDirectory& replica) const {
    return absl::StrCat(path(), "/", replica.name);
  }
  const Uuid& id() const { return id_; }
  bool is_one_of_several() const { return options_.one_of_several; }
  // The partition's state if this directory is to hold a replica of it, else nullptr (S48).
  const metadata::PartitionImage* assigned(const metadata::Image& image,
                                           const metadata::TopicPartition& id) const;
  // The same, also for a partition in the trash.
  const metadata::PartitionImage* assigned_or_trashed(const metadata::Image& image,
                                                      const metadata::TopicPartition& id) const;
  // True if this directory's replica has to leave the name `topic`: the topic is in the trash, or
  // was undeleted under another name. In the second case it comes back from the trash at once.
  bool belongs_in_trash(const metadata::Image& image, const metadata::TopicPartition& id,
                        const std::string& topic) const;
  storage::Disk& disk() { return disk_; }
  storage::DataDirectory& data() { return *data_; }
  Checkpoints& checkpoints() { return checkpoints_; }
  TrashedCopies& trash() { return trash_; }
  storage::FlushScheduler& flusher() { return flusher_; }
  DiskState& state() { return *state_; }

  absl::StatusOr<storage::JournaledTails> read_journals();
  // Lists the replicas, restores their damaged topic ids, and recreates missing sole replicas.
  absl::StatusOr<std::vector<ReplicaDirectory>> find_replicas();
  // `bytes`: the most that a journal file takes; 0: no journal. `maker` creates the files.
  // `open_files`: this directory's share of the broker's open segment files.
  absl::Status begin_journal(uint64_t bytes, size_t open_files, Random& random, Executor& maker);
  // See Partitions::restore_files(). Thread-safe after recovery.
  uint64_t restore_files();

  // Call both about once a second. `file_wait` and `paused`: see DiskWatch.
  void watch_disk(Instant now, Duration file_wait, bool paused);
  void check_free_space();
  void count_kept_replicas(FileWorker& files);

  // Fails one of several directories if its path no longer leads to it. After a lazy unmount, open
  // files still take writes, and new ones land in the mount point. Thread-safe; reads one file.
  absl::Status check_present();
  // Records a disk failure outside of a flush. The first one is kept, and OK is ignored.
  void fail(const absl::Status& why) { failed_.Update(why); }
  // Not OK if the disk has failed or hangs: no replica here may lead or acknowledge any more.
  absl::Status failed() const;

 private:
  LogDirStorage(Options options, storage::Disk& disk, Executor& disk_loop,
                std::unique_ptr<storage::DataDirectory> data)
      : options_(std::move(options)), disk_(disk), disk_loop_(disk_loop), data_(std::move(data)) {}

  bool is_here(const metadata::PartitionImage* state) const;

  const Options options_;
  storage::Disk& disk_;
  Executor& disk_loop_;
  const std::shared_ptr<DiskState> state_ = std::make_shared<DiskState>();
  const std::unique_ptr<storage::DataDirectory> data_;
  const Uuid id_ = data_->identity().directory_id;
  Checkpoints checkpoints_{*data_};  // after recovery, written on the files thread
  TrashedCopies trash_{disk_, *data_};
  DiskWatch watch_;
  absl::Status failed_;
  std::atomic<bool> vanished_ = false;
  uint64_t damaged_files_ = 0;  // found by recovery
  // Last, so that it releases its replicas and the journal while the directory is still locked.
  storage::FlushScheduler flusher_{disk_, disk_loop_};
};

}  // namespace barnabas::partition
