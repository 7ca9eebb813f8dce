// Recovers a log's leader epochs from their checkpoint and from the batches.

#pragma once

#include "storage/log/recovery.h"

namespace barnabas::storage {

// From the first batch's header, unverified. kNoLeaderEpoch if the segment has none.
absl::StatusOr<LeaderEpoch> first_epoch(const Segment& segment);

class EpochRecovery {
 public:
  EpochRecovery(const SegmentHome& home, const RecoveryHints& hints, RecoveredLog& log)
      : home_(home), hints_(hints), log_(log) {}

  // An unreadable checkpoint is rebuilt from the batches.
  absl::Status load();
  // Finds epochs that began in segments [0, behind) and did not get into the checkpoint. Reads
  // only segments in which the epoch changes.
  absl::Status derive(size_t behind);
  // The checkpoint may lack epochs, but must not name one that the log no longer has: once the
  // recovery point passes that entry, batches are checked against it.
  absl::Status correct_checkpoint();
  // An epoch is outside the batch's checksum. Given the epochs 0 4 0 0, the 4 is damaged; given
  // 0 4 0 4, the second 0 is. `behind`: the position of the next batch in segment `number`.
  bool is_outlier(const kafka::BatchView& batch, size_t number, uint64_t behind) const;
  bool checkpoint_is_sound() const { return sound_; }

 private:
  // Skips damage, which reads and the scrubber report.
  absl::Status derive_in(size_t number);

  const SegmentHome& home_;
  const RecoveryHints& hints_;
  RecoveredLog& log_;
  EpochCache stored_;  // the checkpoint's content, even if its checksum fails
  bool sound_ = false;
};

}  // namespace barnabas::storage
