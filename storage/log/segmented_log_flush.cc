// SegmentedLog: flushing and closing.

#include <algorithm>
#include <utility>

#include "common/crc32c.h"
#include "common/status.h"
#include "storage/log/segment/file_names.h"
#include "storage/log/segmented_log.h"

namespace barnabas::storage {

// Never used for a new file's first records: replay needs their predecessor in the segment.
std::optional<FlushWork> SegmentedLog::make_journal_work(size_t room) {
  FlushWork work;
  work.ticket = {.incarnation = incarnation_,
                 .generation = generation_,
                 .end = end_,
                 .journaled = true,
                 .last = last_};
  const absl::StatusOr<Buffer> batches = read(durable_end_, room, end_, /*at_least_one=*/false,
                                              /*cold=*/nullptr);
  if (!batches.ok()) return std::nullopt;
  Offset next = durable_end_;
  kafka::BatchStream stream(batches->view());
  while (const auto batch = stream.next()) next = batch->next_offset();
  if (next != end_) return std::nullopt;  // does not fit into `room`
  work.journal = {.log = {}, .first = durable_end_, .before = *last_durable_, .batches = *batches};
  // A later void entry would cancel this entry too. Older stale ones fail the link check (S22).
  void_from_.reset();
  constexpr uint64_t kWriteBackEvery = uint64_t{1} << 20;
  const uint64_t size = active().size();
  if (size < written_back_) written_back_ = 0;  // the value belongs to the previous segment
  if (size - written_back_ >= kWriteBackEvery) {
    written_back_ = size;
    work.write_back = active().file().value_or(nullptr);
  }
  return work;
}

// Selects pages to evict from the page cache. A follower's log is not read until it leads, and then
// only near its end. The memory is better used for leaders' consumers, or reused for the next
// appends: a page that was never touched, or was returned to the VM's host, costs as much to obtain
// as the write itself.
FlushWork::Pages SegmentedLog::take_unread_pages() {
  constexpr uint64_t kKept = uint64_t{16} << 20;
  // The page cache uses aligned folios up to this size, and keeps one that a range covers partly.
  constexpr uint64_t kAtOnce = uint64_t{2} << 20;
  const uint64_t size = active().size();
  if (size < eviction_checked_to_) eviction_checked_to_ = 0;  // another segment, or a shorter one
  if (size < eviction_checked_to_ + kKept + kAtOnce) return {};
  const uint64_t from = std::exchange(eviction_checked_to_, (size - kKept) / kAtOnce * kAtOnce);
  if (std::exchange(read_, false) || !copied_) return {};
  return {active().file().value_or(nullptr), from, eviction_checked_to_};
}

// Queues partition.metadata for a sync. It is not kept open, because very many logs may stay empty.
// So the kernel may have forgotten a failed writeback (P13), which the checksum reveals.
absl::Status SegmentedLog::mark_identity_dirty() {
  if (!unsynced_identity_.has_value()) return absl::OkStatus();
  const std::string path = identity_path(directory());
  ASSIGN_OR_RETURN(const FilePtr file, disk_.open(path, OpenMode::kReadWrite));
  std::string text(file->size(), '\0');
  RETURN_IF_ERROR(file->read(0, absl::MakeSpan(text)).status());
  if (crc32c(text) != *unsynced_identity_) {
    return absl::DataLossError(path + " has changed since it was written");
  }
  mark_dirty(file);
  unsynced_identity_.reset();
  return absl::OkStatus();
}

std::optional<FlushWork> SegmentedLog::begin_flush(size_t journal_room) {
  // If this fails, the first append tries again.
  if (!closed_) mark_identity_dirty().IgnoreError();
  if (!closed_ && has_staged_segments()) {
    if (failure_.ok() && name_is_durable(*segments_.front())) (void)failed_with(publish_staged());
    directory_dirty_ = true;
  }
  if (closed_ || (dirty_files_.empty() && !directory_dirty_ && !parent_dirty_)) return std::nullopt;
  if (journal_room > 0 && !directory_dirty_ && !parent_dirty_ && !truncation_pending_ &&
      failure_.ok()) {
    if (durable_end_ == end_) return std::nullopt;  // the journal already has every batch
    if (last_durable_.has_value()) {
      if (std::optional<FlushWork> work = make_journal_work(journal_room)) return work;
    }
  }
  if (active().active()) (void)failed_with(active().write_ahead(options_.preallocate_bytes));
  FlushWork work;
  work.set.files = std::exchange(dirty_files_, {});
  if (std::exchange(directory_dirty_, false)) work.set.directories.push_back(directory());
  if (std::exchange(parent_dirty_, false))
    work.set.directories.push_back(parent_directory(directory()));
  in_flight_ = work.set;
  work.unread = take_unread_pages();
  if (early_name_.has_value() && early_name_->state == Name::kMade) {
    early_name_->state = Name::kInFlight;
  }
  work.ticket = {.incarnation = incarnation_,
                 .generation = generation_,
                 .end = published_end(),
                 .journaled = false,
                 .last = published_end() == end_ ? last_ : std::nullopt};
  // Keep the journal's batches below void_from_: until this round ends, they may be the only copy.
  if (journal_room > 0 && void_from_.has_value()) {
    work.journal = {.log = {}, .first = *void_from_, .before = {}, .batches = {}};
    void_from_.reset();
  }
  return work;
}

bool SegmentedLog::complete_flush(const FlushTicket& ticket, const absl::Status& status) {
  if (ticket.incarnation != incarnation_) return false;
  if (!status.ok()) {
    reached("storage: a log failed");
    // Permanent, whatever the error code: the data of this round may be lost (P13).
    if (failure_.ok())
      failure_ = annotate(status, absl::StrCat("the log ", directory(), " failed"));
    return false;
  }
  if (!ticket.journaled) in_flight_ = {};
  if (ticket.generation == generation_ && !ticket.journaled) {
    truncation_pending_ = false;
    settled_end_ = std::max(settled_end_, ticket.end);
    if (early_name_.has_value() && early_name_->state == Name::kInFlight) {
      early_name_->state = Name::kDurable;
    }
  }
  const bool counts =
      ticket.generation == generation_ || planted("storage: an old flush completion counts");
  if (!counts) reached("storage: a flush completion was too old to count");
  if (!counts || ticket.end <= durable_end_) return false;
  durable_end_ = ticket.end;
  last_durable_ = ticket.last;
  return true;
}

absl::Status SegmentedLog::close() {
  RETURN_IF_ERROR(usable());
  RETURN_IF_ERROR(mark_identity_dirty());
  if (has_staged_segments()) {
    RETURN_IF_ERROR(failed_with(disk_.sync_and_wait({.files = {}, .directories = {directory()}})));
    RETURN_IF_ERROR(failed_with(publish_staged()));
  }
  if (active().size() > 0) {
    ASSIGN_OR_RETURN(const std::vector<FilePtr> indexes, active().close());
    for (const FilePtr& file : indexes) mark_dirty(file);
    directory_dirty_ = true;
  }
  if (epochs_dirty_) RETURN_IF_ERROR(write_epochs());
  // Include the files of the flush round in progress, which may never complete.
  SyncSet set = in_flight_;
  set.files.insert(set.files.end(), dirty_files_.begin(), dirty_files_.end());
  set.directories.push_back(directory());
  if (parent_dirty_) set.directories.push_back(parent_directory(directory()));
  // The log must stay dirty until the sync succeeds, or the journal would discard the only copy.
  RETURN_IF_ERROR(failed_with(disk_.sync_and_wait(set)));
  closed_ = true;
  in_flight_ = {};
  dirty_files_.clear();
  tail_.clear();
  durable_end_ = settled_end_ = end_;
  return absl::OkStatus();
}

}  // namespace barnabas::storage
