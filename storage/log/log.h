// A log of Kafka v2 record batches in segments, in Kafka's layout (docs/reference/formats.md).
// Partitions, the coordinators' topics and the Raft log all use this class.
//
//   start <= durable_end <= end
//
//   [start, end)      the readable offsets
//   durable_end       end of the contiguous prefix that is known to be on disk: raised only by
//                     complete_flush(), lowered at once by truncation (S17). After an unclean
//                     start it covers only data that was read past the page cache and synced (S18).
//   settled_end       like durable_end, but without batches that are durable only in the journal
//
// A synchronous state machine over the Disk interface, with no thread, clock or lock of its own.
// The caller holds the partition's lock for every call; the result of read() owns its bytes. After
// open(), only close(), an append right after a truncation and page cache misses wait for the disk,
// unless stated. The first append after a long idle period may also miss the page cache.
//
// Errors: kDataLoss is damage below the durable end. It is never reported as "end of log", which
// would hide the loss. kOutOfRange: the offset is below start() or above end(). kResourceExhausted:
// disk full; nothing was appended. Any other write error fails the log: later appends return it.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <absl/types/span.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/buffer.h"
#include "common/clock.h"
#include "common/ids.h"
#include "storage/disk/disk.h"
#include "storage/journal/flush_scheduler.h"
#include "storage/journal/replay.h"
#include "storage/log/compaction_plan.h"
#include "storage/log/retention.h"
#include "storage/log/segment/gap.h"

namespace barnabas::storage {

class SegmentIndex;
class LogResources;  // storage/log/resources.h: descriptors and tail caches under common limits

struct LogOptions {
  // A segment grows beyond this only while too many segments are unflushed or, with
  // sync_each_segment_deletion, while none of its records has been flushed.
  int64_t segment_bytes = int64_t{1} << 30;
  // segment.ms: roll when a new record is this much newer than the segment's first. Without a new
  // record or without timestamps, the wall clock decides.
  std::chrono::milliseconds segment_age{std::chrono::hours{168}};
  // segment.jitter.ms: each segment rolls earlier by a different amount, up to this.
  std::chrono::milliseconds segment_jitter{0};
  // file.delete.delay.ms: how long a `.deleted` file is kept before it is removed.
  std::chrono::milliseconds delete_delay{0};
  int32_t index_interval_bytes = 4096;
  // Named limit: an idle log keeps its active index in memory only up to this size.
  size_t idle_index_bytes = size_t{64} << 10;
  // Named limit: zeros preallocated after the log end while appends are small. An fsync costs half
  // as much if the file does not grow (docs/reference/performance.md). Use 0 if recovery must tell
  // a torn tail from unwritten space.
  uint64_t preallocate_bytes = uint64_t{64} << 10;
  // For the Raft log, which keeps its own hash chain: each append must be exactly one batch.
  bool one_batch_per_append = false;
  // For a log without a log start checkpoint, where a missing segment is damage: each segment's
  // deletion is durable before the next begins. Waits for one fsync per segment.
  bool sync_each_segment_deletion = false;
  // Shared by the logs of one disk; nullptr: the log creates its own.
  std::shared_ptr<LogResources> resources = nullptr;
  // True once the epoch checkpoint may get a checksum; nullptr: never. Outlives the log.
  const std::atomic<bool>* checksums = nullptr;
};

// Input to recovery. Data below the recovery point is known to be durable, so damage there is
// kDataLoss. At or above that point, the first invalid batch ends the log. So before the caller
// uses truncate() or restart_at() to go below the stored recovery point, it must lower that point
// durably.
struct RecoveryHints {
  bool clean = false;                 // the clean-shutdown marker exists: nothing is scanned
  Offset recovery_point = Offset{0};  // known durable below this; scanned from here on
  // From the log start checkpoint. The caller makes that durable before advance_start(), because a
  // crash may bring back any of the removed files.
  std::optional<Offset> log_start = std::nullopt;
  // This log's batches in the disk's journal. After an unclean stop, recovery appends those that
  // continue the segments (S23).
  const JournaledTail* journaled = nullptr;
  // Damage becomes a gap (gap.h), if its offsets and epoch are certain and it cannot be a torn
  // write. With `log_start`, a missing first segment counts as damage too.
  bool keep_gaps = false;
  // The scan skips the segment prefix that save_index() has covered, if it is at least this long.
  uint64_t least_skipped_bytes = UINT64_MAX;
  bool just_created = false;  // this process created the directory, and nothing has been synced
  // With keep_gaps: no other replica exists, so every sound batch is kept and any damage is a gap.
  bool sole_replica = false;
};

// The result of recovery, for owners that may have acknowledged the tail (S6, S10).
struct RecoveryReport {
  Offset scanned_from = kNoOffset;  // -1: nothing was scanned
  Offset cut_at = kNoOffset;        // -1: nothing was cut
  uint64_t cut_bytes = 0;
  // A batch with a valid checksum followed the cut. Either writes reached the disk out of order, or
  // durable data was damaged. Only the owner can tell which, from what it had acknowledged.
  bool sound_batches_cut = false;
};

struct Appended {
  Offset first;  // offset of the first record
  Offset next;   // the log end offset after the append
};

struct EpochEnd {  // a leader epoch and its end offset; {-1, -1} if unknown
  LeaderEpoch epoch = kNoLeaderEpoch;
  Offset end = kNoOffset;
  friend bool operator==(const EpochEnd&, const EpochEnd&) = default;
};

struct TimestampHit {
  Offset offset = kNoOffset;
  int64_t timestamp_ms = -1;
  LeaderEpoch epoch = kNoLeaderEpoch;
};

// A file that no log needs any more.
struct DeletedFile {
  Disk* disk;
  std::string path;
  // Slow for a large file: do not call under a lock.
  absl::Status remove() const;
};

class Log {
 public:
  // Opens or creates `directory` (files appear with the first append). Waits for the disk.
  static absl::StatusOr<std::unique_ptr<Log>> open(Disk& disk, std::string directory,
                                                   LogOptions options, RecoveryHints hints);
  virtual ~Log() = default;

  virtual Offset start() const = 0;
  virtual Offset end() const = 0;
  virtual Offset durable_end() const = 0;
  virtual Offset settled_end() const = 0;
  virtual uint64_t size_bytes() const = 0;
  virtual const std::string& directory() const = 0;
  virtual const RecoveryReport& recovery() const = 0;

  // ---- Append ----
  // `batches`: one or more whole, validated v2 batches from a client. They are stored unchanged,
  // except that base offset and leader epoch (both outside the CRC) are set to continue this log.
  // One gathered write copies the bytes into the page cache. `epoch` must not be older than
  // last_epoch(); a newer epoch begins with this append.
  virtual absl::StatusOr<Appended> append_as_leader(std::string_view batches, LeaderEpoch epoch,
                                                    WallTime now) = 0;
  // `batches` as fetched from the leader; the first must begin exactly at end(). An empty batch
  // from the leader's compaction may begin earlier, and is trimmed to end(). Ignores a partial last
  // batch, and batches beyond the 31-bit offset range of one segment: the result tells how much was
  // appended. Checks CRCs.
  virtual absl::StatusOr<Appended> append_as_follower(std::string_view batches, WallTime now) = 0;

  // ---- Read ----
  // Whole batches from the one that contains `from`, as many as fit max_bytes, none that holds an
  // offset at or above `below`. `at_least_one`: the first batch is returned even if it alone is
  // larger. Empty when from == end() or nothing lies below `below`.
  // With `cold`, a page cache miss returns kUnavailable instead of waiting, and `cold` names the
  // bytes to load first (read_around_lock()). Finding the batches' position may still wait.
  virtual absl::StatusOr<Buffer> read(Offset from, size_t max_bytes, Offset below,
                                      bool at_least_one, ColdBytes* cold = nullptr) const = 0;
  // A leader's hint: offsets at or above `from` will be read soon and should stay in memory
  // (tail_cache.h). Applies until the next call or append_as_follower().
  virtual void expect_reads(Offset from) = 0;
  // Advances `from` past closed segments that compaction has reduced to one empty batch.
  virtual Offset skip_emptied(Offset from) const = 0;
  // Where the segment that holds `offset` ends; one read goes no further.
  virtual Offset segment_end(Offset offset) const = 0;
  // Size of the batches from the one that holds `from` up to, but excluding, the one that holds
  // `to`. Looks up only the two ends.
  virtual absl::StatusOr<uint64_t> bytes_between(Offset from, Offset to) const = 0;
  // The first record below `below` with a timestamp at or after `timestamp_ms`, if any.
  virtual absl::StatusOr<std::optional<TimestampHit>> find_timestamp(int64_t timestamp_ms,
                                                                     Offset below) const = 0;
  virtual absl::StatusOr<std::optional<TimestampHit>> max_timestamp(Offset below) const = 0;

  // ---- Epochs ----
  virtual LeaderEpoch last_epoch() const = 0;  // -1 for an empty log that never had one
  // The oldest epoch whose end offset is known. -1 as for last_epoch().
  virtual LeaderEpoch first_epoch() const = 0;
  // Largest epoch <= `asked` and the offset where it ends (KIP-101, KIP-279).
  // {-1, -1} also if `asked` is newer than last_epoch().
  virtual EpochEnd epoch_end(LeaderEpoch asked) const = 0;
  // Epoch of the record just below `offset`; -1 when there is none.
  virtual LeaderEpoch epoch_before(Offset offset) const = 0;
  // A leader begins its epoch at end() before it appends anything. Written lazily (S25).
  virtual absl::Status begin_epoch(LeaderEpoch epoch) = 0;

  // ---- Shape ----
  // Drops [to, end). A batch that holds `to` is dropped whole, so end() may be below `to`. Lowers
  // durable_end at once and increments the generation, so that earlier flush completions are
  // ignored (S17). The caller should notify the flush scheduler: the next append waits for an fsync
  // unless a flush round has made the truncation durable, directory included. Until then, a crash
  // may bring back the dropped batches.
  virtual absl::Status truncate(Offset to) = 0;
  // Drops all batches and continues at `at` (for a follower that fell below the leader's log start
  // offset). Otherwise like truncate().
  virtual absl::Status restart_at(Offset at) = 0;
  // Raises the log start offset to `to` (<= end()), never lowers it. Drops only whole segments.
  virtual absl::Status advance_start(Offset to) = 0;
  // The log start offset that `rules` call for; start() if nothing has expired. Offsets at or above
  // `limit` are kept.
  virtual absl::StatusOr<Offset> retention_start(const RetentionRules& rules, Offset limit,
                                                 WallTime now) = 0;
  // Rolls the active segment if all of it is below the log start offset. Its file can be deleted
  // once a flush round has made the new segment's name durable.
  virtual absl::Status roll_if_all_deleted() = 0;
  // Returns up to `at_most` files that truncation or advance_start() renamed to `.deleted` at least
  // delete_delay ago. The caller must remove them.
  virtual absl::StatusOr<std::vector<DeletedFile>> take_deleted(size_t at_most, Instant now) = 0;
  // True while take_deleted() has files to return, now or later.
  virtual bool has_deletions() const = 0;
  // Rolls the active segment if it is older than segment_age. Cheap enough to call often.
  virtual absl::Status roll_if_old(WallTime now) = 0;
  // Frees a large in-memory index if nothing was appended since the last call. The index is written
  // to its files, which the next flush round syncs. The next append loads it again.
  virtual absl::Status drop_idle_index() = 0;
  // Shortens the scan after a crash: writes the active segment's new index entries and the leader
  // epochs, if the segment has grown by `least_bytes` since the last save. Does not sync.
  virtual absl::Status save_index(uint64_t least_bytes) = 0;
  virtual void set_options(const LogOptions& options) = 0;

  // ---- Compaction (see compaction.h) ----
  // The segments to compact below `limit`; nullopt if compaction is not due under `rules`.
  virtual absl::StatusOr<std::optional<CompactionPlan>> compaction_plan(
      const CompactionRules& rules, Offset limit, WallTime now) = 0;
  // Replaces the segment's files with those that compaction wrote and synced. False: the log was
  // truncated or the segment deleted since, so the plan is invalid. If `segment` spans several
  // segments, they are merged (segment_merge.h), which waits for the disk.
  virtual absl::StatusOr<bool> replace_segment(const CompactionPlan& plan,
                                               const ClosedSegment& segment) = 0;
  // False: the log was truncated or closed. Ignore any error that compaction has met since.
  virtual bool is_valid(const CompactionPlan& plan) const = 0;
  // Records that the plan has been carried out, durably, up to `to`.
  virtual void compacted(const CompactionPlan& plan, Offset to) = 0;
  // The offset that compaction has reached since this process started; 0 before the first pass.
  virtual Offset compacted_to() const = 0;

  // ---- Damage (see gap.h) ----
  // The segment that holds `offset` or, below start(), the first readable one.
  virtual std::optional<SegmentSnapshot> segment_at(Offset offset) const = 0;
  // False: the segment was replaced, truncated or deleted since.
  virtual bool is_current(const SegmentSnapshot& snapshot) const = 0;
  // Base offsets of the segments in which reads have met unknown damage since the last call.
  virtual std::vector<Offset> take_suspects() = 0;
  virtual void suspect(Offset base) = 0;
  // Reads of a gap fail with gap_error(); reads before it stop there. Not stored.
  virtual void set_gaps(Offset base, std::vector<Gap> gaps) = 0;
  // The first gap that ends after both `from` and start().
  virtual std::optional<Gap> next_gap(Offset from) const = 0;
  // Closes the active segment, unless it is empty or has never been flushed.
  virtual absl::Status roll_now() = 0;
  // Reads the suspect segments now and sets their gaps. They stay suspect. True: a gap is new.
  virtual absl::StatusOr<bool> locate_damage() = 0;
  // Declares that no batch can have `epoch` or a later one. If recovery took such an epoch only
  // from the last batch's header, where no checksum covers it, that batch becomes a gap.
  virtual absl::Status reject_epochs_from(LeaderEpoch epoch) = 0;
  // Stores `index`, which is sealed and covers the whole closed segment, if that is still current.
  virtual absl::Status replace_index(const SegmentSnapshot& snapshot,
                                     const SegmentIndex& index) = 0;
  // Removes damaged producer snapshots and brings the epoch checkpoint up to date. Returns the
  // paths of the damaged files.
  virtual absl::StatusOr<std::vector<std::string>> restore_side_files() = 0;

  // ---- Durability (see FlushScheduler) ----
  // Appends of up to `journal_room` bytes may go into the journal, if only records have changed.
  // The caller sets JournalEntry::log.
  virtual std::optional<FlushWork> begin_flush(size_t journal_room) = 0;
  // True if durable_end() moved. Ignores tickets of another incarnation or generation (S17). An
  // error in `status` fails the log.
  virtual bool complete_flush(const FlushTicket& ticket, const absl::Status& status) = 0;
  // True if the last round could not cover all records, so that another one is due without a new
  // append.
  virtual bool has_staged_segments() const = 0;

  // ---- Producer state, `%020d.snapshot` (the partition defines the content) ----
  virtual absl::Status write_snapshot(Offset at, std::string_view bytes, Offset committed) = 0;
  virtual absl::StatusOr<std::optional<std::pair<Offset, std::string>>> latest_snapshot(
      Offset not_after) const = 0;
  // Removes all snapshots. Waits for the disk.
  virtual absl::Status drop_snapshots() = 0;
  // A producer snapshot is due at this offset whenever it changes.
  virtual Offset active_segment_base() const = 0;

  // ---- Aborted transactions, `%020d.txnindex` (the partition defines the content) ----
  // Base offset of the segment that holds `offset`; of the first one for an offset below it.
  virtual Offset segment_base(Offset offset) const = 0;
  // Replaces the file of that segment, without a sync of its own. No bytes: removes it. The file is
  // also removed with its segment.
  virtual absl::Status write_txn_index(Offset base, std::string_view bytes) = 0;
  virtual absl::StatusOr<std::string> read_txn_index(Offset base) const = 0;
  // The base offsets of the files that exist.
  virtual std::vector<Offset> txn_indexes() const = 0;

  // For a clean shutdown: syncs everything, indexes and epochs included. Waits for the disk.
  virtual absl::Status close() = 0;
};

}  // namespace barnabas::storage
