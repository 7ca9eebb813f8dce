// The replacement for one gap, assembled from another replica's batches. No I/O.
//
// Two batches with the same offset and leader epoch hold the same records, except for those that
// compaction has removed. Offsets without records become empty batches, as in compaction.

#pragma once

#include <absl/status/status.h>

#include <string>
#include <string_view>

#include "storage/log/segment/gap.h"

namespace barnabas::scrub {

class Patch {
 public:
  // `segment` must outlive the patch.
  Patch(const storage::SegmentSnapshot& segment, const storage::Gap& gap);

  // The offset to fetch next.
  Offset wanted() const;
  // Takes the response to a consumer fetch at wanted(). On success wanted() has advanced.
  // kFailedPrecondition: the batches are intact, but contradict this log's epochs or boundaries.
  absl::Status add(std::string_view batches);
  // Gives up the records that are still missing.
  void discard_rest();

  const storage::Gap& gap() const { return gap_; }
  // bytes() holds the offsets from the start of the gap to end().
  const std::string& bytes() const { return bytes_; }
  Offset end() const { return end_; }
  bool empty() const { return bytes_.empty(); }
  bool complete() const { return end_ == gap_.end.offset; }
  bool has_transactional_batch() const { return transactional_; }
  // The first offset that discard_rest() gave up, or kNoOffset.
  Offset discarded_from() const { return discarded_from_; }

 private:
  void fill_to(Offset end);

  const storage::SegmentSnapshot& segment_;
  storage::Gap gap_;
  Offset end_;
  Offset discarded_from_ = kNoOffset;
  std::string bytes_;
  bool transactional_ = false;
};

}  // namespace barnabas::scrub
