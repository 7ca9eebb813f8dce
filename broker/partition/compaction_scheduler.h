// Compacts the partitions of one log directory in rounds, with log.cleaner.backoff.ms between them.
//
// Each cleaner has a thread, and takes the round's next partition when it has finished one. A long
// pass does not hold up the next round, which leaves out that partition. Cleaners work in steps,
// and wait between them until all together are within log.cleaner.io.max.bytes.per.second.
//
// Runs on the metadata loop.

#pragma once

#include "broker/partition/partitions.h"
#include "broker/partition/replica_table.h"

namespace barnabas::partition {

class CompactionScheduler {
 public:
  // Named limit, for one log directory.
  static constexpr size_t kMaxCleaners = 64;

  CompactionScheduler(const PartitionsOptions& options, storage::Disk& disk,
                      std::shared_ptr<CompactionTotals> totals);
  ~CompactionScheduler() { stop(); }
  CompactionScheduler(const CompactionScheduler&) = delete;
  CompactionScheduler& operator=(const CompactionScheduler&) = delete;

  void tick(Shells here, Instant now);
  // No further pass begins for this one replica.
  void skip(std::optional<TopicPartition> id);
  // Ends compaction after the current steps. Thread-safe.
  void stop();

 private:
  class Rounds;
  class Cleaner;

  const PartitionsOptions& options_;
  storage::Disk& disk_;
  const std::shared_ptr<Rounds> rounds_;  // shared with the cleaners
};

}  // namespace barnabas::partition
