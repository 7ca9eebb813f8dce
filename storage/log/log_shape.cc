// Truncation, restart, log start, epochs and snapshots of a SegmentedLog.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <utility>

#include "common/probe.h"
#include "common/status.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segmented_log.h"

namespace barnabas::storage {

absl::Status SegmentedLog::truncate(Offset to) {
  RETURN_IF_ERROR(usable());
  if (to >= end_) return absl::OkStatus();
  if (to < segments_.front()->base()) return restart_at(to);
  const size_t keep = segment_index(to);
  Segment& last = *segments_[keep];
  ASSIGN_OR_RETURN(const Boundary at, find_cut(last, to));
  // From here on the files change, so any error fails the log.
  for (size_t i = segments_.size(); i-- > keep + 1;) {
    RETURN_IF_ERROR(failed_halfway(set_aside(*segments_[i])));
    segments_.pop_back();
  }
  const Offset new_end = at.offset;
  const absl::StatusOr<Offset> cut = last.truncate(at.position);
  if (!cut.ok()) return failed_halfway(cut.status());
  const absl::StatusOr<FilePtr> file = last.file();
  if (!file.ok()) return failed_halfway(file.status());
  mark_dirty(*file);
  // A segment with gaps takes no appends.
  if (!last.active()) segments_.push_back(std::make_unique<Segment>(home_, new_end, 0));
  dropped_tail(new_end);
  start_ = std::min(start_, new_end);
  epochs_.truncate_end(new_end);
  RETURN_IF_ERROR(write_epochs_after_cut());
  return failed_halfway(drop_snapshots_above(new_end));
}

// On a full disk, the next append writes the checkpoint first. Until then the stale entries are
// harmless, because they all lie at or above the log end.
absl::Status SegmentedLog::write_epochs_after_cut() {
  epochs_dirty_ = true;
  const absl::Status written = write_epochs();
  epochs_owed_ = absl::IsResourceExhausted(written);
  return epochs_owed_ ? absl::OkStatus() : failed_with(written);
}

// Fails the log even if the disk is merely full, because the files are half changed.
absl::Status SegmentedLog::failed_halfway(const absl::Status& status) {
  if (!absl::IsResourceExhausted(status)) return failed_with(status);
  return failed_with(absl::FailedPreconditionError(
      absl::StrCat("in the middle of a truncation: ", status.message())));
}

namespace {

absl::Status mark_restart(Disk& disk, const std::string& directory, Offset at) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, disk.list(directory));
  for (const std::string& name : names) {
    if (name.ends_with(kRestartSuffix)) RETURN_IF_ERROR(disk.unlink(directory + "/" + name));
  }
  return disk.open(offset_path(directory, at, kRestartSuffix), OpenMode::kCreate).status();
}

}  // namespace

absl::Status SegmentedLog::restart_at(Offset at) {
  RETURN_IF_ERROR(usable());
  // After a crash, this snapshot would pass for the state of the new, empty log.
  if (std::ranges::binary_search(snapshots_, at)) RETURN_IF_ERROR(drop_snapshots());
  // The newest first: a crash in between leaves the beginning of the old log.
  while (!segments_.empty()) {
    RETURN_IF_ERROR(failed_halfway(set_aside(*segments_.back())));
    segments_.pop_back();
  }
  segments_.push_back(std::make_unique<Segment>(home_, at, 0));
  active_since_.reset();
  if (wants_checksums()) RETURN_IF_ERROR(failed_halfway(mark_restart(disk_, directory(), at)));
  // Unlike other segments, create the file now: only its name records where the log continues.
  const absl::StatusOr<FilePtr> file = active().file();
  if (!file.ok()) return failed_halfway(file.status());
  mark_dirty(*file);
  dropped_tail(at);
  start_ = durable_end_ = settled_end_ = at;
  epochs_.clear();
  RETURN_IF_ERROR(write_epochs_after_cut());
  // Drop all snapshots, even one at `at`: the batches that they describe are gone.
  return failed_halfway(drop_snapshots_above(kNoOffset));
}

// Invalidates all flush tickets, and all cached state for offsets from `new_end` on (S17).
void SegmentedLog::dropped_tail(Offset new_end) {
  ++generation_;
  early_name_.reset();
  truncation_pending_ = true;
  end_ = new_end;
  if (durable_end_ > new_end) last_durable_.reset();
  durable_end_ = std::min(durable_end_, new_end);
  settled_end_ = std::min(settled_end_, new_end);
  last_.reset();
  void_from_ = std::min(void_from_.value_or(new_end), new_end);
  compacted_to_ = std::min(compacted_to_, new_end);
  directory_dirty_ = true;
  tail_.clear();
  forget_hints();
}

absl::Status SegmentedLog::advance_start(Offset to) {
  RETURN_IF_ERROR(usable());
  if (to > end_) {
    return absl::OutOfRangeError(absl::StrCat("the log ", directory(), " ends at ", end_.value(),
                                              ": it cannot start at ", to.value()));
  }
  if (to <= start_) return absl::OkStatus();
  start_ = to;
  return drop_unreadable();
}

// Drops the segments that lie entirely below the log start offset.
absl::Status SegmentedLog::drop_unreadable() {
  size_t dropped = 0;
  // The next segment's name must be durable, or a crash could leave no trace of the log.
  while (dropped + 1 < segments_.size() && segments_[dropped + 1]->base() <= start_ &&
         name_is_durable(*segments_[dropped + 1])) {
    RETURN_IF_ERROR(failed_with(set_aside(*segments_[dropped])));
    ++dropped;
  }
  if (dropped == 0) return absl::OkStatus();
  segments_.erase(segments_.begin(), segments_.begin() + static_cast<std::ptrdiff_t>(dropped));
  directory_dirty_ = true;
  forget_hints();
  epochs_.truncate_start(segments_.front()->base());
  epochs_dirty_ = true;
  return absl::OkStatus();
}

absl::StatusOr<Offset> SegmentedLog::retention_start(const RetentionRules& rules, Offset limit,
                                                     WallTime now) {
  RETURN_IF_ERROR(usable());
  Retention retention(rules, start_, limit, size_bytes(), now);
  Offset to = start_;
  for (size_t i = 0; i < segments_.size(); ++i) {
    Segment& segment = *segments_[i];
    SegmentFacts facts;
    facts.base = segment.base();
    facts.end = i + 1 < segments_.size() ? segments_[i + 1]->base() : end_;
    facts.bytes = segment.size();
    // A placeholder for a missing file. It is deleted together with the next segment.
    if (segment.size() == 0 && i + 1 < segments_.size()) continue;
    if (retention.asks_for_age() && segment.size() > 0) {
      ASSIGN_OR_RETURN(facts.newest_ms, newest_record_ms(segment));
      if (now.time_since_epoch().count() - facts.newest_ms > rules.keep_ms) {
        RETURN_IF_ERROR(segment.verify_largest_timestamp());
        ASSIGN_OR_RETURN(facts.newest_ms, newest_record_ms(segment));
      }
      // A segment emptied by compaction has no meaningful age. It is deleted with the next one.
      if (facts.newest_ms < 0 && i + 1 < segments_.size()) continue;
    }
    if (!retention.may_delete(facts)) break;
    to = std::max(to, facts.end);
  }
  return to;
}

absl::Status SegmentedLog::roll_if_all_deleted() {
  RETURN_IF_ERROR(usable());
  if (start_ < end_) return absl::OkStatus();
  if (active().size() == 0) {
    // A truncation or crash emptied it. Older segments can be deleted once its name is durable.
    const bool named = early_name_.has_value() && early_name_->base == active().base();
    if (segments_.size() == 1 || named || active().staged()) return absl::OkStatus();
    directory_dirty_ = true;
  } else if (!name_is_durable(active())) {
    return absl::OkStatus();
  } else if (const absl::Status rolled = failed_with(roll());
             !absl::IsResourceExhausted(rolled) ||
             planted("storage: a full disk keeps a spent segment")) {
    RETURN_IF_ERROR(rolled);
  } else if (active().size() > 0) {
    // No space for the indexes of a segment that is about to be deleted.
    segments_.push_back(std::make_unique<Segment>(home_, end_, 0));
    active_since_.reset();
    directory_dirty_ = true;
  }
  // Unlike other segments, create the file now: only its name will record where the log continues.
  const absl::StatusOr<FilePtr> file = active().file();
  if (!file.ok()) return failed_with(file.status());
  mark_dirty(*file);
  early_name_ = {active().base(), Name::kMade};
  return absl::OkStatus();
}

absl::Status SegmentedLog::set_aside(const Segment& segment) {
  const std::string path = segment.path(kLogSuffix);
  // Use a unique name: another segment with this base offset may be deleted before this file is
  // removed.
  const std::string aside =
      absl::StrCat(path, ".", generation_, ".", deleted_.size(), kDeletedSuffix.data());
  absl::Status renamed = disk_.rename(path, aside);
  if (renamed.ok()) {
    deleted_.push_back({aside, std::nullopt});
  } else if (!absl::IsNotFound(renamed)) {
    return renamed;
  }
  for (const std::string_view suffix : {kOffsetIndexSuffix, kTimeIndexSuffix}) {
    absl::Status removed = disk_.unlink(segment.path(suffix));
    if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
  }
  RETURN_IF_ERROR(remove_txn_index(segment.base()));
  directory_dirty_ = true;
  if (!options_.sync_each_segment_deletion) return absl::OkStatus();
  return disk_.sync_and_wait({.files = {}, .directories = {directory()}});
}

absl::StatusOr<std::vector<DeletedFile>> SegmentedLog::take_deleted(size_t at_most, Instant now) {
  if (usable().ok()) RETURN_IF_ERROR(drop_unreadable());
  for (Aside& aside : deleted_) {
    if (!aside.due.has_value()) aside.due = now + options_.delete_delay;
  }
  std::vector<DeletedFile> taken;
  while (taken.size() < at_most && !deleted_.empty() && *deleted_.front().due <= now) {
    taken.push_back({&disk_, std::move(deleted_.front().path)});
    deleted_.pop_front();
  }
  return taken;
}

bool SegmentedLog::has_deletions() const {
  return !deleted_.empty() || (segments_.size() > 1 && segments_[1]->base() <= start_);
}

absl::Status DeletedFile::remove() const {
  absl::Status removed = disk->unlink(path);
  return absl::IsNotFound(removed) ? absl::OkStatus() : removed;
}

EpochEnd SegmentedLog::epoch_end(LeaderEpoch asked) const {
  const EpochCache::End end = epochs_.end_of(asked, end_);
  return {end.epoch, end.end};
}

LeaderEpoch SegmentedLog::epoch_before(Offset offset) const {
  if (offset <= start_ || offset > end_) return kNoLeaderEpoch;
  return epochs_.epoch_at(advance(offset, int64_t{-1}));
}

absl::Status SegmentedLog::begin_epoch(LeaderEpoch epoch) {
  RETURN_IF_ERROR(usable());
  if (epoch < last_epoch()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "begin of epoch ", epoch.value(), " in a log that is in epoch ", last_epoch().value()));
  }
  if (epoch == last_epoch()) return absl::OkStatus();
  epochs_.begin(epoch, end_);
  epochs_dirty_ = true;
  return absl::OkStatus();
}

absl::Status SegmentedLog::write_side_file(const std::string& path, std::string_view bytes) {
  const std::string aside = absl::StrCat(path, kTemporarySuffix.data());
  ASSIGN_OR_RETURN(const FilePtr file, disk_.open(aside, OpenMode::kCreate));
  const std::array<std::string_view, 1> pieces = {bytes};
  RETURN_IF_ERROR(file->truncate(0));
  RETURN_IF_ERROR(file->write(0, pieces));
  // Not synced first: recovery rebuilds a torn file.
  RETURN_IF_ERROR(disk_.rename(aside, path));
  mark_dirty(file);
  directory_dirty_ = true;
  return absl::OkStatus();
}

absl::Status SegmentedLog::write_epochs() {
  const std::string text = epochs_.text();
  RETURN_IF_ERROR(
      write_side_file(absl::StrCat(directory(), "/", kEpochCheckpointName.data()), text));
  RETURN_IF_ERROR(write_epoch_checksum(text));
  epochs_dirty_ = epochs_owed_ = false;
  return absl::OkStatus();
}

absl::Status SegmentedLog::write_snapshot(Offset at, std::string_view bytes, Offset committed) {
  RETURN_IF_ERROR(usable());
  RETURN_IF_ERROR(write_side_file(offset_path(directory(), at, kSnapshotSuffix), bytes));
  if (!std::binary_search(snapshots_.begin(), snapshots_.end(), at)) {
    snapshots_.insert(std::upper_bound(snapshots_.begin(), snapshots_.end(), at), at);
  }
  // Keep the newest, a fallback in case a crash tears it, and one that no truncation can remove.
  constexpr size_t kKept = 2, kMost = 16;
  while (snapshots_.size() > kKept) {
    const bool has_another = snapshots_[1] <= committed;
    if (!has_another && snapshots_.size() <= kMost) break;
    const auto goes = snapshots_.begin() + (has_another ? 0 : 1);
    const absl::Status removed = disk_.unlink(offset_path(directory(), *goes, kSnapshotSuffix));
    if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
    snapshots_.erase(goes);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<std::pair<Offset, std::string>>> SegmentedLog::latest_snapshot(
    Offset not_after) const {
  const auto behind = std::upper_bound(snapshots_.begin(), snapshots_.end(), not_after);
  if (behind == snapshots_.begin()) return std::nullopt;
  const Offset at = *std::prev(behind);
  ASSIGN_OR_RETURN(std::string bytes,
                   read_file(disk_, offset_path(directory(), at, kSnapshotSuffix)));
  return std::make_pair(at, std::move(bytes));
}

absl::Status SegmentedLog::drop_snapshots() {
  RETURN_IF_ERROR(usable());
  if (snapshots_.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(failed_with(drop_snapshots_above(kNoOffset)));
  return failed_with(disk_.sync_and_wait({.files = {}, .directories = {directory()}}));
}

absl::Status SegmentedLog::drop_snapshots_above(Offset offset) {
  while (!snapshots_.empty() && snapshots_.back() > offset) {
    const absl::Status removed =
        disk_.unlink(offset_path(directory(), snapshots_.back(), kSnapshotSuffix));
    if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
    snapshots_.pop_back();
    directory_dirty_ = true;
  }
  return absl::OkStatus();
}

}  // namespace barnabas::storage
