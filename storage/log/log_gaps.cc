// The part of a SegmentedLog that keeps track of damaged segments (gap.h).

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/status.h"
#include "storage/log/file_names.h"
#include "storage/log/segmented_log.h"

namespace barnabas::storage {

std::optional<SegmentSnapshot> SegmentedLog::segment_at(Offset offset) const {
  if (!usable().ok() || std::max(offset, start_) >= end_) return std::nullopt;
  const size_t at = segment_index(std::max(offset, start_));
  const Segment& segment = *segments_[at];
  const bool closed = at + 1 < segments_.size();
  return SegmentSnapshot{.id = segment.id(),
                         .generation = generation_,
                         .path = segment.path(kLogSuffix),
                         .base = segment.base(),
                         .end = {segment.size(), closed ? segments_[at + 1]->base() : end_},
                         .closed = closed,
                         .log_start = start_,
                         .settled_end = settled_end_,
                         .epochs = epochs_,
                         .index_interval_bytes = home_.index_interval_bytes,
                         .gaps = segment.gaps()};
}

bool SegmentedLog::is_current(const SegmentSnapshot& snapshot) const {
  if (!usable().ok() || snapshot.generation != generation_) return false;
  const Segment& segment = *segments_[segment_index(snapshot.base)];
  // The path changes when a staged segment is published.
  return segment.id() == snapshot.id && segment.path(kLogSuffix) == snapshot.path;
}

std::vector<Offset> SegmentedLog::take_suspects() {
  std::vector<Offset> bases;
  for (const std::unique_ptr<Segment>& segment : segments_) {
    if (segment->take_suspicion()) bases.push_back(segment->base());
  }
  return bases;
}

void SegmentedLog::set_gaps(Offset base, std::vector<Gap> gaps) {
  Segment& segment = *segments_[segment_index(base)];
  CHECK_EQ(segment.base(), base);
  // A repair may bring back records that compaction had removed here.
  if (!gaps.empty()) compacted_to_ = std::min(compacted_to_, base);
  segment.set_gaps(std::move(gaps));
}

std::optional<Gap> SegmentedLog::next_gap(Offset from) const {
  from = std::max(from, start_);
  for (size_t i = segment_index(from); i < segments_.size(); ++i) {
    for (const Gap& gap : segments_[i]->gaps()) {
      if (gap.end.offset > from) return gap;
    }
  }
  return std::nullopt;
}

absl::Status SegmentedLog::roll_now() {
  RETURN_IF_ERROR(usable());
  if (active().size() == 0 || !name_is_durable(active())) return absl::OkStatus();
  return failed_with(roll());
}

}  // namespace barnabas::storage
