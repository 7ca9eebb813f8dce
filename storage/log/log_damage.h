// Tracks the damaged ranges of a log (gap.h), and installs repairs. A repair needs no other access
// to the log. Under the log's lock.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <optional>
#include <string>
#include <vector>

#include "common/ids.h"
#include "storage/log/segment/gap.h"
#include "storage/log/segment/segment_list.h"

namespace barnabas::storage {

class Log;

class LogDamage {
 public:
  explicit LogDamage(Log& log) : log_(log) {}
  // `keeps_gaps` is as in RecoveryHints, and `lone_epoch` as in RecoveredLog.
  void recovered(bool keeps_gaps, std::optional<Boundary> lone_epoch);
  bool keeps_gaps() const { return keeps_gaps_; }

  // ---- Finding ----
  // The segment that holds `offset` or, below Log::readable_start(), the first readable one.
  std::optional<SegmentSnapshot> segment_at(Offset offset) const;
  std::vector<SegmentSnapshot> segments_with_gaps() const;
  // False: the segment was replaced, truncated or deleted since.
  bool is_current(const SegmentSnapshot& snapshot) const;
  // Whether no record follows the segment.
  bool is_last(const SegmentSnapshot& snapshot) const;
  // Base offsets of the segments in which reads have met unknown damage since the last call.
  std::vector<Offset> take_suspects();
  void suspect(Offset base);
  // Reads the suspect segments now and sets their gaps. They stay suspect. True: a gap is new.
  absl::StatusOr<bool> locate();
  // Reads of a gap fail with gap_error(); reads before it stop there. Not stored.
  void set_gaps(Offset base, std::vector<Gap> gaps);
  // Declares that no batch can have `epoch` or a later one. If recovery took such an epoch only
  // from the last batch's header, where no checksum covers it, that batch becomes a gap.
  absl::Status reject_epochs_from(LeaderEpoch epoch);
  // Where Log::truncate(to) cuts the segment: at the batch or the gap that holds `to`.
  absl::StatusOr<Boundary> find_cut(Segment& segment, Offset to);

  // ---- Repairing ----
  // Only a closed segment can be replaced.
  absl::Status close_segment(Offset base);
  // Swaps in a copy that was written and synced under temporary names, and has `gaps`. False: the
  // segment has changed since the snapshot.
  absl::StatusOr<bool> replace_segment(const SegmentSnapshot& snapshot, std::vector<Gap> gaps);
  // Stores `index`, which is sealed and covers the whole closed segment, if that is still current.
  absl::Status replace_index(const SegmentSnapshot& snapshot, const SegmentIndex& index);
  // Removes damaged producer snapshots and brings the epoch checkpoint up to date. Returns the
  // paths of the damaged files.
  absl::StatusOr<std::vector<std::string>> restore_side_files();

 private:
  Log& log_;
  std::optional<Boundary> lone_epoch_;
  bool keeps_gaps_ = false;
};

}  // namespace barnabas::storage
