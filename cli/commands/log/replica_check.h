// Compares a replica's indexes, epoch checkpoint, snapshots and topic id, and its lines in the
// directory's checkpoints, with its batches.

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/commands/log/log_files.h"
#include "kafka/records/batch.h"
#include "storage/disk/disk.h"
#include "storage/log/segment/epoch_cache.h"
#include "storage/log/segment/file_checks.h"

namespace barnabas::cli {

class ReplicaCheck {
 public:
  // `log` must outlive the check.
  ReplicaCheck(storage::Disk& disk, const LogFiles& log);

  // Every sound batch, in order. Returns what is wrong with its epoch, or "".
  std::string see(const kafka::BatchView& batch, uint64_t position);
  // `batches`: the damage that the walk has found. Returns the other damage.
  std::vector<LogDamage> finish(const std::vector<LogDamage>& batches);

 private:
  Offset base_of(size_t segment) const;
  // The replica's line in a checkpoint of the data directory.
  Offset checkpointed(const char* name) const;
  void load_epochs();
  void end_segment();
  void check_identity();
  void check_snapshots();
  void check_bounds(bool tail_is_damaged);

  storage::Disk& disk_;
  const LogFiles& log_;
  const std::string parent_;
  std::string topic_;
  int32_t partition_ = -1;
  Offset recovery_point_;
  std::vector<std::string> names_;
  storage::EpochCache epochs_;  // empty if the checkpoint is damaged
  size_t next_segment_ = 0;
  std::optional<storage::IndexCheck> indexes_;  // of the segment before that one
  Offset end_ = kNoOffset;
  std::vector<LogDamage> index_damage_;
  std::vector<LogDamage> found_;
};

}  // namespace barnabas::cli
