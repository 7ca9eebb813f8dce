// The directory of one log: its unsynced changes, its failure and its deleted segments.

#pragma once

#include <list>
#include <optional>
#include <string>
#include <vector>

#include "storage/log/segment/segment.h"

namespace barnabas::storage {

class LogFiles {
 public:
  explicit LogFiles(const SegmentHome& home) : home_(home) {}
  Disk& disk() const { return home_.disk; }
  const std::string& directory() const { return home_.directory; }

  // ---- Failure ----
  absl::Status usable() const;  // an error once the log has failed or is closed
  bool closed() const { return closed_; }
  void fail(const absl::Status& status);
  // Returns `status`. A full disk leaves the log unchanged; any other error fails it.
  absl::Status failed_with(const absl::Status& status);
  // Fails the log even if the disk is merely full, because the files are half changed.
  absl::Status failed_halfway(const absl::Status& status);

  // ---- Changes for the next flush round ----
  void mark_dirty(const FilePtr& file);
  void mark_created(const std::vector<FilePtr>& files);  // their names need a sync too
  void mark_directory_dirty() { directory_dirty_ = true; }
  absl::Status mark_directory_new();
  absl::Status mark_identity_dirty();
  void mark_truncated() { truncation_pending_ = true; }
  void mark_rolled_back() { rollback_pending_ = true; }
  // Writes a temporary file and renames it. A crash before the next flush round may leave it torn.
  absl::Status replace(const std::string& path, std::string_view bytes);
  absl::Status remove(const std::string& path) const { return unlink_if_exists(disk(), path); }

  // ---- Syncs ----
  bool dirty() const { return !dirty_files_.empty() || directory_dirty_ || parent_dirty_; }
  bool truncation_pending() const { return truncation_pending_; }
  bool only_records_changed() const {
    return !directory_dirty_ && !parent_dirty_ && !truncation_pending_;
  }
  SyncSet begin_round();
  void end_round(bool covers_truncations);
  // These three wait for the disk.
  absl::Status sync_directory() const;
  absl::Status sync_pending_truncation();
  absl::Status close();

 private:
  SyncSet all_unsynced() const;

  const SegmentHome& home_;
  absl::Status failure_;
  bool closed_ = false;
  bool directory_dirty_ = false;
  bool parent_dirty_ = false;
  bool truncation_pending_ = false;  // a truncation may not be durable yet
  bool rollback_pending_ = false;    // likewise for a failed append; no round clears this
  std::vector<FilePtr> dirty_files_;
  SyncSet in_flight_;  // taken by the flush round in progress
  // The checksum of partition.metadata, while that still has to go into a flush round.
  std::optional<uint32_t> unsynced_identity_;
};

// A file that no log needs any more.
struct DeletedFile {
  Disk* disk;
  std::string path;
  // Slow for a large file: do not call under a lock.
  absl::Status remove() const { return unlink_if_exists(*disk, path); }
};

// Segment files that were renamed to `.deleted` and wait for file.delete.delay.ms.
class DeletedFiles {
 public:
  absl::Status add(Disk& disk, const std::string& path, uint64_t generation);
  // A file's delay begins with the first call that sees it.
  std::vector<DeletedFile> take_due(size_t at_most, Instant now, std::chrono::milliseconds delay);
  bool empty() const { return files_.empty(); }

 private:
  struct Entry {
    DeletedFile file;
    std::optional<Instant> due;
  };
  std::list<Entry> files_;
};

}  // namespace barnabas::storage
