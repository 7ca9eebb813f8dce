// The part of a SegmentedLog that keeps track of damaged segments (gap.h).

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "common/status.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segment/segment_walk.h"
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

absl::StatusOr<bool> SegmentedLog::locate_damage() {
  if (!keeps_gaps_) return false;
  bool found = false;
  for (const Offset base : take_suspects()) {
    suspect(base);
    std::optional<SegmentSnapshot> snapshot = segment_at(base);
    if (!snapshot.has_value() || snapshot->base != base) continue;
    SegmentWalk walk(disk_, *std::move(snapshot), SegmentWalk::Source::kPageCache);
    while (!walk.done()) RETURN_IF_ERROR(walk.next().status());
    const auto same = [](const Gap& a, const Gap& b) {
      return a.begin == b.begin && a.end == b.end;
    };
    if (std::ranges::equal(walk.gaps(), walk.segment().gaps, same)) continue;
    set_gaps(base, walk.gaps());
    found = true;
  }
  return found;
}

absl::Status SegmentedLog::reject_epochs_from(LeaderEpoch epoch) {
  const std::optional<Boundary> batch = std::exchange(lone_epoch_, std::nullopt);
  if (!batch.has_value() || last_epoch() < epoch || epochs_.last_start() != batch->offset ||
      planted("storage: the epoch of the last batch is believed")) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(usable());
  Segment& segment = *segments_[segment_index(batch->offset)];
  std::vector<Gap> gaps = segment.gaps();
  gaps.push_back({*batch, {segment.size(), end_}});
  set_gaps(segment.base(), std::move(gaps));
  epochs_.truncate_end(batch->offset);
  RETURN_IF_ERROR(write_epochs_after_cut());
  return roll_now();
}

absl::StatusOr<Boundary> SegmentedLog::find_cut(Segment& segment, Offset to) {
  for (bool located = false;; located = true) {
    for (const Gap& gap : segment.gaps()) {
      if (gap.begin.offset <= to && to < gap.end.offset) return gap.begin;
    }
    const absl::StatusOr<std::optional<Segment::Found>> found = segment.find(to);
    if (found.ok()) {
      return found->has_value() ? Boundary{(*found)->position, (*found)->base}
                                : Boundary{segment.size(), std::min(to, end_)};
    }
    if (located || !absl::IsDataLoss(found.status())) return found.status();
    RETURN_IF_ERROR(locate_damage().status());
  }
}

absl::Status SegmentedLog::roll_now() {
  RETURN_IF_ERROR(usable());
  if (active().size() == 0 || !name_is_durable(active())) return absl::OkStatus();
  return failed_with(roll());
}

}  // namespace barnabas::storage
