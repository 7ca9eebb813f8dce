// Recovers a log from its files at startup.
//
//   clean stop     nothing is scanned; the end is found from the last index entry on
//   otherwise      the log is read past the page cache, from the segment that holds the recovery
//                  point or from its saved index (scan_start.h). It ends at the first batch with a
//                  wrong checksum or offset, or an epoch older than the previous one. Then the
//                  files and the directory are synced (S18). So is partition.metadata, which is
//                  first rewritten if it is not on disk.
//
// Below the recovery point nothing is ever cut (P18). With RecoveryHints::keep_gaps:
//
//   damage                                  sole replica    one of several replicas
//   before a sound batch                    gap             gap; cut if it may be a torn write
//   in the last batch, above that point     gap, or cut     cut
//                                           if it is torn
//   a missing first segment or synced tail  gap             kDataLoss
//
// A gap whose leader epoch is uncertain is kept only by a sole replica.

#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/log/log.h"
#include "storage/log/segment/epoch_cache.h"
#include "storage/log/segment/segment.h"

namespace barnabas::storage {

struct RecoveredLog {
  // At least one; the last is active.
  std::vector<std::unique_ptr<Segment>> segments;
  EpochCache epochs;
  std::vector<Offset> snapshots;  // ascending
  std::vector<Offset> txn_indexes;
  std::vector<std::string> compaction_marks;  // their file names
  Offset start;
  Offset end;                   // everything below is on disk
  bool names_unsynced = false;  // the directory is new: the first flush round syncs it
  bool epochs_owed = false;     // the disk was full: write the checkpoint before the next append
  bool epochs_derived = false;  // the checkpoint is missing or damaged
  std::string epoch_checksum;   // name of the checkpoint's `.crc` file; empty: there is none
  // The last batch, if it begins an epoch that only its own header attests.
  std::optional<Boundary> lone_epoch;
  RecoveryReport report;

  const Segment* next_segment(size_t number) const {
    return number + 1 < segments.size() ? segments[number + 1].get() : nullptr;
  }
};

// Marks the offset of the last Log::restart_at(). The log start checkpoint is updated only later.
inline constexpr std::string_view kRestartSuffix = ".restart";

// `marks_restarts`: a first segment above the checkpointed log start needs that mark.
absl::StatusOr<RecoveredLog> recover_log(const SegmentHome& home, const RecoveryHints& hints,
                                         bool marks_restarts);

}  // namespace barnabas::storage
