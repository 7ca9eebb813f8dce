// Starts rounds of log compaction on the background thread, with a pause between them that keeps to
// log.cleaner.io.max.bytes.per.second. Runs on the metadata loop.

#pragma once

#include "broker/partition/partitions.h"
#include "broker/partition/replica_table.h"
#include "common/task_scope.h"

namespace barnabas::partition {

class CompactionScheduler {
 public:
  CompactionScheduler(const PartitionsOptions& options, storage::Disk& disk, Executor& loop)
      : options_(options), disk_(disk), tasks_(loop) {}

  void tick(Shells here, Instant now);
  // Later rounds leave out this one replica.
  void skip(std::optional<TopicPartition> id) { skipped_ = id; }
  // Ends compaction at the next batch. Thread-safe.
  void stop() { *stopped_ = true; }

 private:
  struct Round;  // owns the state of the background thread

  bool is_due(Instant now) const;

  const PartitionsOptions& options_;
  storage::Disk& disk_;
  struct LastRound {
    Instant began;
    Instant ended;
    uint64_t io_bytes = 0;
  };
  bool is_running_ = false;
  std::optional<LastRound> last_;
  std::optional<TopicPartition> skipped_;
  size_t next_ = 0;  // where a throttled round stopped
  const std::shared_ptr<std::atomic<bool>> stopped_ = std::make_shared<std::atomic<bool>>();
  TaskScope tasks_;
};

}  // namespace barnabas::partition
