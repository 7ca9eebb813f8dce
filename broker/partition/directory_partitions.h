// The replicas of one log directory. Used on the metadata loop.

#pragma once

#include "broker/partition/replica_files.h"

namespace barnabas::partition {

class DirectoryPartitions : public Partitions {
 public:
  // `loop`: the broker's metadata loop. Fetchers are spread over `fetch_loops` round-robin.
  static std::unique_ptr<DirectoryPartitions> make(PartitionsOptions options,
                                                   LogDirectory& directory,
                                                   const peer::Dialer& dialer, Executor& loop,
                                                   std::vector<Executor*> fetch_loops,
                                                   Random& random);

  // At startup: opens every partition directory, in parallel if the disk benefits. Logs progress
  // and damage. A damaged partition stays offline while the others serve.
  virtual absl::Status recover(bool clean) = 0;

  // A clean stop: closes every log, checkpoints; OK only if everything is on disk.
  virtual absl::Status stop() = 0;
  // The disk has failed: releases every replica, and waits for no thread. No call follows but
  // find(), all() and when_settled().
  virtual void take_offline() = 0;

  // The directory's files thread, and the functions for its jobs.
  virtual FileWorker& worker() = 0;
  virtual ReplicaFiles& files() = 0;

  // ---- Moves between directories, one at a time ----
  virtual void skip_compaction_of(std::optional<TopicPartition> id) = 0;
  // Keeps the replica out of service here, whatever the metadata says, until one of the next two
  // calls. The slot holds the replica if it was open. Only jobs of worker() may use the slot.
  virtual std::shared_ptr<Shell> hold(const ReplicaDirectory& replica) = 0;
  // Serves the replica in the slot, after the last such job. An empty slot counts as damage.
  virtual void serve_held(const metadata::Image& image) = 0;
  // Retires the replica's files, if there are any. `keep`: see Retirement.
  virtual void drop_held(bool keep) = 0;
};

}  // namespace barnabas::partition
