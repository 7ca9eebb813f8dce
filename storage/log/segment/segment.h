// One segment of a log: a file of batches with its two indexes.
//
//   active   appended to; its indexes are in memory
//   closed   read-only until activate(), which is called only on a log's last segment. The indexes
//            are searched in their files, and rebuilt from the batches if a file is missing or
//            wrong.
//
// The caller holds the log's lock for every call.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <absl/types/span.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/buffer.h"
#include "common/ids.h"
#include "storage/disk/disk.h"
#include "storage/log/segment/batch_scanner.h"
#include "storage/log/segment/epoch_cache.h"
#include "storage/log/segment/file_cache.h"
#include "storage/log/segment/file_read.h"
#include "storage/log/segment/gap.h"
#include "storage/log/segment/segment_index.h"

namespace barnabas::storage {

// The directory and settings that the segments of one log share. Outlives them.
struct SegmentHome {
  Disk& disk;
  FileCache& files;
  std::string directory;
  int32_t index_interval_bytes;
  mutable ColdBytes* cold = nullptr;  // see NonBlockingReads
};

// While this exists and `cold` is not null, a segment's read that misses the page cache fails with
// kUnavailable and stores the bytes to load in `cold`. The lookup can then be repeated.
class NonBlockingReads {
 public:
  NonBlockingReads(const SegmentHome& home, ColdBytes* cold) : home_(home) { home_.cold = cold; }
  ~NonBlockingReads() { home_.cold = nullptr; }
  NonBlockingReads(const NonBlockingReads&) = delete;

 private:
  const SegmentHome& home_;
};

class Segment {
 public:
  // `size`: the file's size; 0 for a new segment, which has no file yet.
  Segment(const SegmentHome& home, Offset base, uint64_t size);
  ~Segment();
  Segment(const Segment&) = delete;
  Segment& operator=(const Segment&) = delete;

  Offset base() const { return base_; }
  uint64_t size() const { return size_; }
  bool active() const { return index_.has_value(); }
  size_t index_memory() const { return index_.has_value() ? index_->memory() : 0; }
  std::string path(std::string_view suffix) const;
  absl::StatusOr<FilePtr> file() const;  // opens or creates the log file

  // A staged segment's file has a name that recovery accepts only after an ordinary segment.
  bool staged() const { return staged_; }
  void stage() { staged_ = true; }  // before the file exists
  absl::Status publish();           // renames the file to its ordinary name

  // ---- Writing (active segment only) ----
  // All or nothing. kResourceExhausted: nothing was written and the segment is as before. After
  // any other error it must not be used.
  absl::Status write(absl::Span<const std::string_view> pieces);
  // For begin_flush(): if little was written since the last call, preallocates up to `most` bytes
  // of zeros, so that the next few fsyncs do not grow the file. Skipped on a full disk.
  absl::Status write_ahead(uint64_t most);
  // Indexes a batch that has just been written at `position`.
  void added(const kafka::BatchView& batch, Offset base_offset, uint64_t position);
  // Of the first batch, for rolling by age.
  std::optional<int64_t> first_timestamp() const { return first_timestamp_; }
  // Trims the preallocated zeros, stores the indexes and drops them from memory. Returns the
  // changed files, which the next flush round must sync.
  absl::StatusOr<std::vector<FilePtr>> close();
  // Appends the new index entries to their files, without a sync (see scan_start.h).
  absl::Status save_index();
  uint64_t bytes_since_index_saved() const { return size_ - saved_.log_bytes; }

  // Makes a closed segment active: loads its indexes and scans from their last entry to the end.
  // Returns the segment's end offset. kDataLoss: the tail is damaged or incomplete.
  absl::StatusOr<Offset> activate();
  // Cuts the file at `size`, the end of a batch. The segment is then active, unless a gap remains.
  absl::StatusOr<Offset> truncate(uint64_t size);
  // Installs the indexes that a verifying scan of the segment has built.
  void adopt(SegmentIndex index, std::optional<int64_t> first_timestamp);
  absl::Status cut_file(uint64_t size);
  // For recovery, which restores a batch from the journal.
  absl::Status overwrite(uint64_t position, std::string_view batch);
  // For a closed segment. Returns the changed files, as close() does.
  absl::StatusOr<std::vector<FilePtr>> replace_index(const SegmentIndex& index);

  // ---- Reading ----
  // Position of the batch that holds `offset`, or of one before it.
  absl::StatusOr<uint64_t> position_before(Offset offset);
  // The first batch whose last offset is at or above `offset`: its position, base and last offset.
  struct Found {
    uint64_t position;
    Offset base;
    Offset last;
  };
  absl::StatusOr<std::optional<Found>> find(Offset offset);
  // The steps of Log::read within this segment (file_read.h). `start`: the batch that holds
  // `request.from`, if known. kDataLoss: the data is damaged, and none of it may be used (S25).
  absl::StatusOr<FileRead> plan_read(const ReadRequest& request, std::optional<BatchPlace> start);
  absl::Status finish_read(const ReadResult& result, const EpochCache& epochs) const;
  BatchScanner scan(uint64_t from, size_t read_bytes = BatchScanner::kReadBytes) const;
  // The next batch of a scan, verified so that its header can be trusted (S25). `expected`: its
  // base offset, if known; advanced to that of the next batch. kDataLoss: the batch is damaged.
  absl::StatusOr<std::optional<kafka::BatchView>> next_sound(BatchScanner& batches,
                                                             std::optional<Offset>& expected) const;
  // Fields from the first batch's header.
  struct Head {
    int64_t max_timestamp = -1;
    int32_t records = 0;         // 0: compaction has removed all its records
    bool is_only_batch = false;  // it is the segment's only batch
  };
  absl::StatusOr<Head> head() const;  // the segment must not be empty
  // The first call checks the time index against up to kQuickCheckBytes of batches.
  absl::StatusOr<LargestTimestamp> largest_timestamp();
  // Completes that check, before the segment is deleted for its age.
  absl::Status verify_largest_timestamp();
  // Records without a timestamp are as old as their file. -1: the segment has no records.
  absl::StatusOr<int64_t> newest_record_ms();
  // The largest timestamp of the batches that end in [from, below). Usually reads only the batches
  // between `below` and the last index entry before it.
  absl::StatusOr<LargestTimestamp> largest_timestamp_within(Offset from, Offset below);
  // Position from which a search for the first record at or after `timestamp` may begin.
  absl::StatusOr<uint64_t> position_for_timestamp(int64_t timestamp);

  // ---- Damage ----
  uint64_t id() const { return id_; }
  const std::vector<Gap>& gaps() const { return gaps_; }
  void set_gaps(std::vector<Gap> gaps) { gaps_ = std::move(gaps); }
  void suspect() const { suspect_ = true; }
  bool take_suspicion() { return std::exchange(suspect_, false); }

 private:
  // Named limit: bytes that a lookup or recovery reads to check the last entry of a time index.
  static constexpr uint64_t kQuickCheckBytes = uint64_t{16} << 20;

  struct Stretch {
    Boundary begin;
    uint64_t end;
  };

  static uint64_t next_id();
  const Gap* gap_at_byte(uint64_t position) const;
  // The bytes between the gaps on either side of `offset`. Fails if `offset` is in a gap.
  absl::StatusOr<Stretch> intact_around(Offset offset) const;
  absl::StatusOr<uint64_t> indexed_position(Offset offset);

  absl::StatusOr<std::optional<OffsetEntry>> checked_floor(Offset offset);
  absl::StatusOr<std::optional<TimeEntry>> floor_time(TimeColumn column, int64_t most);
  LargestTimestamp claim_of(const TimeEntry& entry) const {
    return {entry.timestamp, advance(base_, int64_t{entry.relative_offset})};
  }
  // Whether the batch that `claimed` names lies at or after byte `from`, and no batch up to there,
  // or up to byte `to`, has a larger timestamp.
  absl::StatusOr<bool> confirms(LargestTimestamp claimed, uint64_t from, uint64_t to) const;
  // Rebuilds the indexes unless the batches confirm `claimed`.
  absl::Status check_largest(LargestTimestamp claimed, uint64_t most_bytes);
  // Rebuilds the indexes from the batches. A closed segment also stores them, if the disk has room.
  absl::StatusOr<SegmentIndex> rebuild_index();
  absl::StatusOr<Offset> activate_from(SegmentIndex index);
  absl::StatusOr<std::vector<FilePtr>> store(const SegmentIndex& index);
  absl::StatusOr<FilePtr> index_file(FileCache::Slot& slot, std::string_view suffix) const;
  absl::StatusOr<bool> entry_fits(const OffsetEntry& entry) const;
  absl::StatusOr<bool> restore_index(SegmentIndex& index);
  absl::Status remove_indexes();
  // As File::read, but obeys NonBlockingReads. After a miss, `ahead` more bytes are loaded.
  absl::StatusOr<size_t> read_at(const FilePtr& log, uint64_t at, absl::Span<char> into,
                                 size_t ahead = 0) const;
  // The next batch of a scan, unverified. kDataLoss: no whole batch begins there.
  absl::StatusOr<std::optional<kafka::BatchView>> next_whole(BatchScanner& batches) const;
  absl::Status continues(const kafka::BatchView& batch, std::optional<Offset> expected,
                         uint64_t position) const;
  absl::Status damaged(uint64_t position, absl::string_view what) const;

  const SegmentHome& home_;
  const Offset base_;
  uint64_t size_;                      // of the batches
  uint64_t file_size_;                 // including the preallocated zeros
  uint64_t seen_size_;                 // `size_` at the last write_ahead()
  std::optional<SegmentIndex> index_;  // if active
  bool index_stored_ = false;          // the index files match `index_`
  // How much of `index_` save_index() has written.
  struct Saved {
    uint64_t log_bytes = 0;
    uint32_t offset_bytes = 0;
    uint32_t time_bytes = 0;
  } saved_;
  bool index_from_files_ = false;  // `index_` may hold entries read from the index files
  bool staged_ = false;
  const uint64_t id_ = next_id();
  std::vector<Gap> gaps_;         // in order
  mutable bool suspect_ = false;  // a read has met damage outside gaps_
  std::optional<int64_t> first_timestamp_;
  std::optional<LargestTimestamp> largest_;  // cached, for a closed segment
  bool largest_is_certain_;                  // false: taken from an index not fully verified
  mutable FileCache::Slot log_slot_;
  mutable FileCache::Slot offset_index_slot_;
  mutable FileCache::Slot time_index_slot_;
};

}  // namespace barnabas::storage
