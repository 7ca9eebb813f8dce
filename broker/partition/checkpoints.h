// The checkpoint files that this broker writes periodically for its next start: high watermarks
// (with the lineage they belong to), recovery points and log start offsets.
//
// The files lie beside the partition directories: Kafka's three, and one of ours for partitions
// that ever had an unclean election:
//
//   lineage-checkpoint      0                                     version
//                           <number of lines>
//                           <topic> <partition> <lineage> <high watermark>
//
// A high watermark without a line there belongs to lineage 0. The file is written before Kafka's
// and repeats the high watermark, so that a crash between the two leaves a consistent pair.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition/replica/partition.h"
#include "common/mutex.h"
#include "storage/directory/data_directory.h"

namespace barnabas::partition {

class PartitionShell;

class Checkpoints final : public RecoveryPoints {
 public:
  using Name = std::pair<std::string, int32_t>;  // topic, partition

  explicit Checkpoints(storage::DataDirectory& directory) : directory_(directory) {}

  // Reads the checkpoints of the previous run.
  absl::Status load();
  struct Known {
    Offset high_watermark{0};
    std::optional<Lineage> lineage;
    Offset recovery_point{0};
    std::optional<Offset> local_start;
  };
  Known known(const Name& name) const;

  // Waits for the disk, and skips unchanged files. Keeps the existing entries of the `silent`
  // partitions, whose logs are not open: without a recovery point, damage would look like a torn
  // write from an unclean stop.
  absl::Status write(const std::vector<std::shared_ptr<PartitionShell>>& partitions,
                     const std::set<Name>& silent);
  // Checkpoints log start offsets before they move (LogStarts). They are on disk on return.
  absl::Status write_starts(const std::map<Name, Offset>& starts);
  // Sets the entries of replicas that were copied or renamed. They are on disk on return.
  absl::Status put(const std::map<Name, Known>& replicas);
  // The partitions that had committed records, according to the previous run's checkpoint.
  std::set<Name> with_records() const;
  // Removes the entries of deleted partitions, so that a new topic of the same name does not
  // inherit them. Waits for the disk, once for all `names`. After an error (usually a full disk)
  // some entries may remain, and the caller must retry.
  absl::Status forget(const std::set<Name>& names);

  absl::Status lower(const std::string& topic, PartitionIndex index, Offset to) override;

 private:
  struct LineageMark {
    Lineage lineage;
    Offset high_watermark;
    friend bool operator==(const LineageMark&, const LineageMark&) = default;
  };
  using LineageMarks = std::map<Name, LineageMark>;

  std::string lineage_path() const;
  absl::Status write_lineages(LineageMarks marks);

  storage::DataDirectory& directory_;
  storage::OffsetCheckpoint high_watermarks_;
  LineageMarks lineages_;

  // lower() takes this under a partition's lock, so never call a partition while holding it.
  mutable Mutex mutex_;
  storage::OffsetCheckpoint recovery_points_ GUARDED_BY(mutex_);
  storage::OffsetCheckpoint log_starts_ GUARDED_BY(mutex_);
  // Offsets lowered while write() was collecting its values. That write must not raise them again.
  std::map<Name, Offset> lowered_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::partition
