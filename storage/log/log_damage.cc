#include "storage/log/log_damage.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "common/status.h"
#include "storage/log/log.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segment/segment_walk.h"

namespace barnabas::storage {

void LogDamage::recovered(bool keeps_gaps, std::optional<Boundary> lone_epoch) {
  keeps_gaps_ = keeps_gaps;
  lone_epoch_ = lone_epoch;
}

std::optional<SegmentSnapshot> LogDamage::segment_at(Offset offset) const {
  if (!log_.files_.usable().ok() || std::max(offset, log_.readable_start()) >= log_.end_)
    return std::nullopt;
  const size_t at = log_.segments_.index_of(std::max(offset, log_.readable_start()));
  const Segment& segment = log_.segments_[at];
  const bool closed = at + 1 < log_.segments_.size();
  return SegmentSnapshot{
      .id = segment.id(),
      .generation = log_.flush_.generation(),
      .path = segment.path(kLogSuffix),
      .base = segment.base(),
      .end = {segment.size(), closed ? log_.segments_[at + 1].base() : log_.end_},
      .closed = closed,
      .local_start = log_.local_start_,
      .file_synced_end = log_.flush_.file_synced_end(),
      .epochs = log_.epochs_.cache(),
      .index_interval_bytes = log_.home_.index_interval_bytes,
      .gaps = segment.gaps()};
}

bool LogDamage::is_current(const SegmentSnapshot& snapshot) const {
  if (!log_.files_.usable().ok() || snapshot.generation != log_.flush_.generation()) return false;
  const Segment& segment = log_.segments_.holding(snapshot.base);
  // The path changes when a staged segment is published.
  return segment.id() == snapshot.id && segment.path(kLogSuffix) == snapshot.path;
}

std::vector<SegmentSnapshot> LogDamage::segments_with_gaps() const {
  std::vector<SegmentSnapshot> damaged;
  Offset from{0};
  while (const std::optional<Gap> gap = log_.next_gap(from)) {
    std::optional<SegmentSnapshot> segment = segment_at(gap->begin.offset);
    if (!segment.has_value()) break;
    from = damaged.emplace_back(*std::move(segment)).end.offset;
  }
  return damaged;
}

bool LogDamage::is_last(const SegmentSnapshot& snapshot) const {
  return !snapshot.closed || snapshot.end.offset >= log_.end();
}

void LogDamage::suspect(Offset base) { log_.segments_.holding(base).suspect(); }

std::vector<Offset> LogDamage::take_suspects() {
  std::vector<Offset> bases;
  for (size_t i = 0; i < log_.segments_.size(); ++i) {
    if (log_.segments_[i].take_suspicion()) bases.push_back(log_.segments_[i].base());
  }
  return bases;
}

void LogDamage::set_gaps(Offset base, std::vector<Gap> gaps) {
  Segment& segment = log_.segments_.holding(base);
  if (!log_.invariants_.require(segment.base() == base, "damage is noted for no segment")) return;
  // A repair may bring back records that compaction had removed here, and so may a restored
  // backup. An error fails the log, or else the repair meets it again.
  if (!gaps.empty()) log_.compaction_.redo_from(base).IgnoreError();
  segment.set_gaps(std::move(gaps));
}

absl::StatusOr<bool> LogDamage::locate() {
  if (!keeps_gaps_) return false;
  bool found = false;
  for (const Offset base : take_suspects()) {
    suspect(base);
    std::optional<SegmentSnapshot> snapshot = segment_at(base);
    if (!snapshot.has_value() || snapshot->base != base) continue;
    SegmentWalk walk(log_.home_.disk, *std::move(snapshot), SegmentWalk::Source::kPageCache);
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

absl::Status LogDamage::reject_epochs_from(LeaderEpoch epoch) {
  const std::optional<Boundary> batch = std::exchange(lone_epoch_, std::nullopt);
  if (!batch.has_value() || log_.last_epoch() < epoch ||
      log_.epochs_.cache().last_start() != batch->offset) {
    return absl::OkStatus();
  }
  INJECTED_BUG("storage: the epoch of the last batch is believed", return absl::OkStatus());
  RETURN_IF_ERROR(log_.files_.usable());
  Segment& segment = log_.segments_.holding(batch->offset);
  std::vector<Gap> gaps = segment.gaps();
  gaps.push_back({*batch, {segment.size(), log_.end_}});
  set_gaps(segment.base(), std::move(gaps));
  RETURN_IF_ERROR(log_.epochs_.truncate_end(batch->offset));
  return log_.roll_now();
}

absl::StatusOr<Boundary> LogDamage::find_cut(Segment& segment, Offset to) {
  for (bool located = false;; located = true) {
    for (const Gap& gap : segment.gaps()) {
      if (gap.begin.offset <= to && to < gap.end.offset) return gap.begin;
    }
    const absl::StatusOr<std::optional<Segment::Found>> found = segment.find(to);
    if (found.ok()) {
      return found->has_value() ? Boundary{(*found)->position, (*found)->base}
                                : Boundary{segment.size(), std::min(to, log_.end_)};
    }
    if (located || !absl::IsDataLoss(found.status())) return found.status();
    RETURN_IF_ERROR(locate().status());
  }
}

absl::Status LogDamage::close_segment(Offset base) {
  return log_.active_segment_base() == base ? log_.roll_now() : absl::OkStatus();
}

absl::StatusOr<bool> LogDamage::replace_segment(const SegmentSnapshot& snapshot,
                                                std::vector<Gap> gaps) {
  if (!is_current(snapshot)) return false;
  RETURN_IF_ERROR(log_.compaction_.redo_from(snapshot.base));
  ASSIGN_OR_RETURN(const bool replaced, log_.replace_segment({snapshot.base, snapshot.end.offset,
                                                              snapshot.end.position, snapshot.path},
                                                             kTemporarySuffix));
  if (replaced) set_gaps(snapshot.base, std::move(gaps));
  return replaced;
}

absl::Status LogDamage::replace_index(const SegmentSnapshot& snapshot, const SegmentIndex& index) {
  if (!snapshot.closed || !is_current(snapshot)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto stored, log_.segments_.holding(snapshot.base).replace_index(index));
  log_.files_.mark_created(stored);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> LogDamage::restore_side_files() {
  RETURN_IF_ERROR(log_.files_.usable());
  ASSIGN_OR_RETURN(std::vector<std::string> damaged, log_.snapshots_.drop_damaged());
  // Without records, an epoch in the file would protect nothing.
  if (log_.local_start_ < log_.end_) RETURN_IF_ERROR(log_.epochs_.restore(damaged));
  return damaged;
}

}  // namespace barnabas::storage
