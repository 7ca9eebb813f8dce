// The periodic work on all replicas. Runs on the metadata loop, and hands the work that waits for
// the disk to other threads: ticks, retention and deletions to the upkeep thread, and checkpoints
// to the files thread.

#pragma once

#include "broker/partition/offline_replicas.h"
#include "broker/partition/size_reporter.h"

namespace barnabas::partition {

class Upkeep {
 public:
  Upkeep(const PartitionsOptions& options, LogDirStorage& directory, ReplicaTable& table,
         ReplicaLifecycle& lifecycle, OfflineReplicas& offline, FileWorker& files,
         SizeReporter& sizes, Executor& loop);
  ~Upkeep();

  void tick(const Shells& here, Instant now);
  void invalidate_checkpoints() { checkpoints_stale_ = true; }
  // Waits for the upkeep thread's job. No other job runs there afterwards.
  void stop() { worker_.stop(); }
  // Likewise without the wait, once the directory has failed.
  void abandon();

 private:
  class Ticker;  // owns the state of the upkeep thread

  void write_checkpoints(Shells here, Instant now);

  const PartitionsOptions& options_;
  LogDirStorage& directory_;
  ReplicaTable& table_;
  ReplicaLifecycle& lifecycle_;
  OfflineReplicas& offline_;
  FileWorker& files_;
  SizeReporter& sizes_;
  bool measured_ = false;
  bool ticking_ = false;
  bool might_expire_ = true;  // at the last tick
  bool checkpointing_ = false;
  bool checkpoints_stale_ = true;
  Instant written_;         // time of the last checkpoint write
  Instant leftovers_at_;    // time of the last periodic leftover scan
  bool leftovers_ = false;  // directories of deleted replicas are to be removed at the next tick
  const std::unique_ptr<Ticker> ticker_;
  FileWorker worker_;  // last, so that its job ends before the other members are destroyed
};

}  // namespace barnabas::partition
