// The part of a Log that tracks damaged segments (gap.h) and restores damaged files.

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "common/status.h"
#include "storage/log/log.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segment/segment_walk.h"

namespace barnabas::storage {

std::optional<SegmentSnapshot> Log::segment_at(Offset offset) const {
  if (!files_.usable().ok() || std::max(offset, local_start()) >= end_) return std::nullopt;
  const size_t at = segments_.index_of(std::max(offset, local_start()));
  const Segment& segment = segments_[at];
  const bool closed = at + 1 < segments_.size();
  return SegmentSnapshot{.id = segment.id(),
                         .generation = flush_.generation(),
                         .path = segment.path(kLogSuffix),
                         .base = segment.base(),
                         .end = {segment.size(), closed ? segments_[at + 1].base() : end_},
                         .closed = closed,
                         .log_start = start_,
                         .settled_end = flush_.settled_end(),
                         .epochs = epochs_.cache(),
                         .index_interval_bytes = home_.index_interval_bytes,
                         .gaps = segment.gaps()};
}

bool Log::is_current(const SegmentSnapshot& snapshot) const {
  if (!files_.usable().ok() || snapshot.generation != flush_.generation()) return false;
  const Segment& segment = segments_.holding(snapshot.base);
  // The path changes when a staged segment is published.
  return segment.id() == snapshot.id && segment.path(kLogSuffix) == snapshot.path;
}

std::vector<Offset> Log::take_suspects() {
  std::vector<Offset> bases;
  for (size_t i = 0; i < segments_.size(); ++i) {
    if (segments_[i].take_suspicion()) bases.push_back(segments_[i].base());
  }
  return bases;
}

void Log::set_gaps(Offset base, std::vector<Gap> gaps) {
  Segment& segment = segments_.holding(base);
  CHECK_EQ(segment.base(), base);
  // A repair may bring back records that compaction had removed here.
  if (!gaps.empty()) compacted_to_ = std::min(compacted_to_, base);
  segment.set_gaps(std::move(gaps));
}

std::optional<Gap> Log::next_gap(Offset from) const {
  from = std::max(from, local_start());
  for (size_t i = segments_.index_of(from); i < segments_.size(); ++i) {
    for (const Gap& gap : segments_[i].gaps()) {
      if (gap.end.offset > from) return gap;
    }
  }
  return std::nullopt;
}

absl::StatusOr<bool> Log::locate_damage() {
  if (!keeps_gaps_) return false;
  bool found = false;
  for (const Offset base : take_suspects()) {
    suspect(base);
    std::optional<SegmentSnapshot> snapshot = segment_at(base);
    if (!snapshot.has_value() || snapshot->base != base) continue;
    SegmentWalk walk(home_.disk, *std::move(snapshot), SegmentWalk::Source::kPageCache);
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

absl::Status Log::reject_epochs_from(LeaderEpoch epoch) {
  const std::optional<Boundary> batch = std::exchange(lone_epoch_, std::nullopt);
  if (!batch.has_value() || last_epoch() < epoch || epochs_.cache().last_start() != batch->offset ||
      planted("storage: the epoch of the last batch is believed")) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(files_.usable());
  Segment& segment = segments_.holding(batch->offset);
  std::vector<Gap> gaps = segment.gaps();
  gaps.push_back({*batch, {segment.size(), end_}});
  set_gaps(segment.base(), std::move(gaps));
  RETURN_IF_ERROR(epochs_.truncate_end(batch->offset));
  return roll_now();
}

absl::StatusOr<Boundary> Log::find_cut(Segment& segment, Offset to) {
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

absl::Status Log::roll_now() {
  RETURN_IF_ERROR(files_.usable());
  if (active().size() == 0 || !flush_.name_is_durable(active())) return absl::OkStatus();
  return files_.failed_with(roll());
}

absl::Status Log::replace_index(const SegmentSnapshot& snapshot, const SegmentIndex& index) {
  if (!snapshot.closed || !is_current(snapshot)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto stored, segments_.holding(snapshot.base).replace_index(index));
  files_.mark_created(stored);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> Log::restore_side_files() {
  RETURN_IF_ERROR(files_.usable());
  ASSIGN_OR_RETURN(std::vector<std::string> damaged, snapshots_.drop_damaged());
  // Without records, an epoch in the file would protect nothing.
  if (start_ < end_) RETURN_IF_ERROR(epochs_.restore(damaged));
  return damaged;
}

}  // namespace barnabas::storage
