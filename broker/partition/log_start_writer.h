// Checkpoints new log start offsets on the files thread, and then moves them.

#pragma once

#include <set>

#include "broker/partition/log_dir_storage.h"
#include "broker/partition/replica_table.h"
#include "common/task_scope.h"

namespace barnabas::partition {

class LogStartWriter final : public LogStarts {
 public:
  LogStartWriter(const PartitionsOptions& options, LogDirStorage& directory,
                 const ReplicaTable& table, FileWorker& files, Executor& loop)
      : options_(options), directory_(directory), table_(table), files_(files), tasks_(loop) {}

  void wanted(const TopicPartition& id) override;

 private:
  absl::Status write();

  const PartitionsOptions& options_;
  LogDirStorage& directory_;
  const ReplicaTable& table_;
  FileWorker& files_;
  TaskScope tasks_;
  Mutex mutex_;
  std::set<TopicPartition> wanted_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::partition
