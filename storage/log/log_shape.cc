// Truncation, restart, log start and epochs of a Log.

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "common/status.h"
#include "storage/log/log.h"
#include "storage/log/recovery.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::storage {

absl::Status Log::truncate(Offset to) {
  RETURN_IF_ERROR(files_.usable());
  if (to >= end_) return absl::OkStatus();
  if (to < segments_[0].base()) return restart_at(to);
  const size_t keep = segments_.index_of(to);
  Segment& last = segments_[keep];
  ASSIGN_OR_RETURN(const Boundary at, damage_.find_cut(last, to));
  RETURN_IF_ERROR(detach_pinned(last, at));
  RETURN_IF_ERROR(compaction_.redo_from(at.offset));
  // From here on the files change, so any error fails the log.
  RETURN_IF_ERROR(drop_segments_from(keep + 1));
  const Offset new_end = at.offset;
  const absl::StatusOr<Offset> cut = last.truncate(at.position);
  if (!cut.ok()) return files_.failed_halfway(cut.status());
  const absl::StatusOr<FilePtr> file = last.file();
  if (!file.ok()) return files_.failed_halfway(file.status());
  files_.mark_dirty(*file);
  // A segment with gaps takes no appends.
  if (!last.active()) segments_.add(new_end);
  dropped_tail(new_end);
  local_start_ = std::min(local_start_, new_end);
  check_offsets();
  RETURN_IF_ERROR(epochs_.truncate_end(new_end));
  return files_.failed_halfway(snapshots_.drop_above(new_end));
}

// S97. Later segments are only renamed and unlinked, which changes no page.
absl::Status Log::detach_pinned(const Segment& segment, Boundary cut) {
  if (cut.offset >= segments_.pinned_end() || cut.position >= segment.size())
    return absl::OkStatus();
  INJECTED_BUG("storage: a truncation changes pinned pages", return absl::OkStatus());
  ASSIGN_OR_RETURN(const FilePtr file, segment.file());
  return files_.failed_with(file->detach_pinned(cut.position));
}

namespace {

absl::Status mark_restart(Disk& disk, const std::string& directory, Offset at) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, disk.list(directory));
  for (const std::string& name : names) {
    if (name.ends_with(kRestartSuffix)) RETURN_IF_ERROR(disk.unlink(directory + "/" + name));
  }
  return disk.open(offset_path(directory, at, kRestartSuffix), OpenMode::kCreate).status();
}

bool lacked_space(const absl::Status& rolled) {
  INJECTED_BUG("storage: a full disk keeps a spent segment", return false);
  return absl::IsResourceExhausted(rolled);
}

}  // namespace

absl::Status Log::restart_at(Offset at) {
  RETURN_IF_ERROR(files_.usable());
  RETURN_IF_ERROR(compaction_.redo_from(Offset{0}));
  // After a crash, this snapshot would pass for the state of the new, empty log.
  if (std::ranges::binary_search(snapshots_.offsets(), at)) RETURN_IF_ERROR(snapshots_.drop_all());
  RETURN_IF_ERROR(drop_segments_from(0));
  segments_.add(at);
  active_since_.reset();
  if (epochs_.wants_checksums())
    RETURN_IF_ERROR(files_.failed_halfway(mark_restart(home_.disk, directory(), at)));
  // Unlike other segments, create the file now: only its name records where the log continues.
  const absl::StatusOr<FilePtr> file = active().file();
  if (!file.ok()) return files_.failed_halfway(file.status());
  files_.mark_dirty(*file);
  dropped_tail(at);
  local_start_ = at;
  flush_.set_synced_end(at);
  check_offsets();
  RETURN_IF_ERROR(epochs_.truncate_end(Offset{INT64_MIN}));
  // Drop all snapshots, even one at `at`: the batches that they describe are gone.
  return files_.failed_halfway(snapshots_.drop_above(kNoOffset));
}

// The newest first: a crash in between leaves the beginning of the old log.
absl::Status Log::drop_segments_from(size_t first) {
  for (size_t i = segments_.size(); i-- > first;) {
    RETURN_IF_ERROR(files_.failed_halfway(set_aside(segments_[i])));
    segments_.erase(i, i + 1);
  }
  return absl::OkStatus();
}

// Invalidates all flush tickets, and all cached state for offsets from `new_end` on (S17).
void Log::dropped_tail(Offset new_end) {
  end_ = new_end;
  flush_.truncated(new_end);
  files_.mark_truncated();
  files_.mark_directory_dirty();
  tail_.clear();
  segments_.forget_positions();
  segments_.set_pinned_end(std::min(segments_.pinned_end(), new_end));
}

absl::Status Log::advance_start(Offset to) {
  RETURN_IF_ERROR(files_.usable());
  if (to > end_) {
    return absl::OutOfRangeError(absl::StrCat("the log ", directory(), " ends at ", end_.value(),
                                              ": it cannot start at ", to.value()));
  }
  if (to <= local_start_) return absl::OkStatus();
  local_start_ = to;
  check_offsets();
  return drop_unreadable();
}

// Drops the segments that lie entirely below the log start offset.
absl::Status Log::drop_unreadable() {
  size_t dropped = 0;
  // The next segment's name must be durable, or a crash could leave no trace of the log.
  while (dropped + 1 < segments_.size() && segments_[dropped + 1].base() <= local_start_ &&
         flush_.name_is_durable(segments_[dropped + 1])) {
    RETURN_IF_ERROR(files_.failed_with(set_aside(segments_[dropped])));
    ++dropped;
  }
  if (dropped == 0) return absl::OkStatus();
  segments_.erase(0, dropped);
  files_.mark_directory_dirty();
  epochs_.truncate_start(segments_[0].base());
  return absl::OkStatus();
}

absl::StatusOr<Offset> Log::retention_start(const RetentionRules& rules, Offset limit,
                                            WallTime now) {
  RETURN_IF_ERROR(files_.usable());
  Retention retention(rules, local_start_, limit, size_bytes(), now);
  Offset to = local_start_;
  for (size_t i = 0; i < segments_.size(); ++i) {
    Segment& segment = segments_[i];
    SegmentFacts facts;
    facts.base = segment.base();
    facts.end = i + 1 < segments_.size() ? segments_[i + 1].base() : end_;
    facts.bytes = segment.size();
    // A placeholder for a missing file. It is deleted together with the next segment.
    if (segment.size() == 0 && i + 1 < segments_.size()) continue;
    if (retention.asks_for_age() && segment.size() > 0) {
      ASSIGN_OR_RETURN(facts.newest_ms, segment.newest_record_ms());
      if (now.time_since_epoch().count() - facts.newest_ms > rules.keep_ms) {
        RETURN_IF_ERROR(segment.verify_largest_timestamp());
        ASSIGN_OR_RETURN(facts.newest_ms, segment.newest_record_ms());
      }
      if (rules.ignores_future && facts.newest_ms > now.time_since_epoch().count()) {
        const WallTime written =
            home_.disk.modified(segment.path(kLogSuffix)).value_or(WallTime::max());
        facts.newest_ms = std::min<int64_t>(facts.newest_ms, written.time_since_epoch().count());
      }
      // A segment emptied by compaction has no meaningful age. It is deleted with the next one.
      if (facts.newest_ms < 0 && i + 1 < segments_.size()) continue;
    }
    if (!retention.may_delete(facts)) break;
    to = std::max(to, facts.end);
  }
  return to;
}

absl::Status Log::roll_if_all_deleted() {
  RETURN_IF_ERROR(files_.usable());
  if (local_start_ < end_) return absl::OkStatus();
  if (active().size() == 0) {
    // A truncation or crash emptied it. Older segments can be deleted once its name is durable.
    const bool named = flush_.has_early_name(active().base());
    if (segments_.size() == 1 || named || active().staged()) return absl::OkStatus();
    files_.mark_directory_dirty();
  } else if (!flush_.name_is_durable(active())) {
    return absl::OkStatus();
  } else if (const absl::Status rolled = files_.failed_with(roll()); !lacked_space(rolled)) {
    RETURN_IF_ERROR(rolled);
  } else if (active().size() > 0) {
    // No space for the indexes of a segment that is about to be deleted.
    segments_.add(end_);
    active_since_.reset();
    files_.mark_directory_dirty();
  }
  // Unlike other segments, create the file now: only its name will record where the log continues.
  const absl::StatusOr<FilePtr> file = active().file();
  if (!file.ok()) return files_.failed_with(file.status());
  files_.mark_dirty(*file);
  flush_.set_early_name(active().base(), FlushState::Name::kMade);
  return absl::OkStatus();
}

absl::Status Log::set_aside(const Segment& segment) {
  RETURN_IF_ERROR(deleted_.add(home_.disk, segment.path(kLogSuffix), flush_.generation()));
  RETURN_IF_ERROR(files_.remove(segment.path(kOffsetIndexSuffix)));
  RETURN_IF_ERROR(files_.remove(segment.path(kTimeIndexSuffix)));
  RETURN_IF_ERROR(txn_indexes_.remove(segment.base()));
  files_.mark_directory_dirty();
  if (!options_.sync_each_segment_deletion) return absl::OkStatus();
  return files_.sync_directory();
}

absl::StatusOr<std::vector<DeletedFile>> Log::take_deleted(size_t at_most, Instant now) {
  if (files_.usable().ok()) RETURN_IF_ERROR(drop_unreadable());
  return deleted_.take_due(at_most, now, options_.delete_delay);
}

bool Log::has_deletions() const {
  return !deleted_.empty() || (segments_.size() > 1 && segments_[1].base() <= local_start_);
}

EpochEnd Log::epoch_end(LeaderEpoch asked) const {
  const EpochCache::End end = epochs_.cache().end_of(asked, end_);
  return {end.epoch, end.end};
}

LeaderEpoch Log::epoch_before(Offset offset) const {
  if (offset <= local_start_ || offset > end_) return kNoLeaderEpoch;
  return epochs_.cache().epoch_at(advance(offset, int64_t{-1}));
}

absl::Status Log::begin_epoch(LeaderEpoch epoch) {
  RETURN_IF_ERROR(files_.usable());
  if (epoch < last_epoch()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "begin of epoch ", epoch.value(), " in a log that is in epoch ", last_epoch().value()));
  }
  epochs_.begin(epoch, end_);
  return absl::OkStatus();
}

absl::Status Log::roll_now() {
  RETURN_IF_ERROR(files_.usable());
  if (active().size() == 0 || !flush_.name_is_durable(active())) return absl::OkStatus();
  return files_.failed_with(roll());
}

absl::StatusOr<bool> Log::replace_segment(const ClosedSegment& old, std::string_view copy_suffix) {
  RETURN_IF_ERROR(files_.usable());
  const size_t at = segments_.index_of(old.base);
  if (at + 1 >= segments_.size() || segments_[at].base() != old.base) return false;
  const size_t behind = segments_.index_of(old.end);
  if (!invariants_.require(segments_[behind].base() == old.end,
                           "a compacted segment ends inside another")) {
    return absl::FailedPreconditionError(invariants_.broken());
  }
  // Open the new file before renaming anything, because the process may be out of descriptors.
  ASSIGN_OR_RETURN(
      const FilePtr file,
      home_.disk.open(segments_[at].path(kLogSuffix) + std::string(copy_suffix), OpenMode::kRead));
  // A crash may keep the new indexes without the new log file, or the reverse. That is safe: an
  // index entry is used only if the batch at its position matches.
  for (const std::string_view suffix : {kLogSuffix, kOffsetIndexSuffix, kTimeIndexSuffix}) {
    const std::string path = segments_[at].path(suffix);
    const absl::Status renamed = home_.disk.rename(path + std::string(copy_suffix), path);
    if (!renamed.ok()) return files_.failed_halfway(renamed);
  }
  if (behind > at + 1) {
    // The merged segment must be durable before the segments that it absorbed are deleted.
    RETURN_IF_ERROR(files_.failed_halfway(files_.sync_directory()));
    for (size_t i = at + 1; i < behind; ++i) {
      RETURN_IF_ERROR(files_.failed_halfway(set_aside(segments_[i])));
    }
    segments_.erase(at + 1, behind);
  }
  segments_.reopen(at, file->size());
  files_.mark_directory_dirty();
  tail_.clear();  // in a small log, the cache may include the replaced segment
  return true;
}

}  // namespace barnabas::storage
