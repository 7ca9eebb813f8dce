// What a start makes of the files of a log.
//
//   clean stop     nothing is scanned; the end is found from the last index entry on
//   otherwise      the log is read past the page cache, from the segment that holds the recovery
//                  point or from its saved index (scan_start.h), and ended at
//                  the first batch that does not hold together: checksum, next offset, epoch not
//                  older than the one before. Then files and directory are synced (S18), and
//                  with them whose log it is, written again if the medium does not have it.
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

#include "storage/log/epoch_cache.h"
#include "storage/log/log.h"
#include "storage/log/segment.h"

namespace barnabas::storage {

struct RecoveredLog {
  // At least one; the last is active.
  std::vector<std::unique_ptr<Segment>> segments;
  EpochCache epochs;
  std::vector<Offset> snapshots;  // ascending
  std::vector<Offset> txn_indexes;
  Offset start;
  Offset end;                   // all of it is on disk
  bool names_unsynced = false;  // the directory is new: it goes with the first round
  bool epochs_owed = false;     // there was no room for the checkpoint: before the next append
  bool epochs_derived = false;  // the checkpoint is missing or damaged
  std::string epoch_checksum;   // the name of that file; empty: there is none
  // The last batch, if only its own header says that it begins an epoch.
  std::optional<Boundary> lone_epoch;
  RecoveryReport report;
};

// Marks the offset at which a log last started over. The log start checkpoint follows only later.
inline constexpr std::string_view kRestartSuffix = ".restart";

// `marks_restarts`: a first segment above the checkpointed log start needs that mark.
absl::StatusOr<RecoveredLog> recover_log(const SegmentHome& home, const RecoveryHints& hints,
                                         bool marks_restarts);

}  // namespace barnabas::storage
