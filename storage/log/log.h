// A log of Kafka v2 record batches in segments, in Kafka's layout (docs/reference/formats.md).
// Partitions, the coordinators' topics and the Raft log all use this class.
//
//   start <= readable_start <= end        file_synced_end <= durable_end <= end
//
//   start             the local start: these files have no record below it. Other classes call it
//                     `local_start`, because the `log_start` that clients see is lower if older
//                     records are kept elsewhere. It may pass durable_end, because records can be
//                     deleted before they are synced.
//   readable_start    the first offset that the segments can serve.
//   durable_end       end of the contiguous prefix that is known to be on disk: raised only by
//                     complete_flush(), lowered at once by truncation (S17). After an unclean
//                     start it covers only data that was read past the page cache and synced (S18).
//   file_synced_end   like durable_end, but without batches that are durable only in the journal
//
// A synchronous state machine over the Disk interface, with no thread, clock or lock of its own.
// The caller holds the partition's lock for every call; the result of read() owns its bytes. After
// open(), only close(), an append right after a truncation and page cache misses wait for the disk,
// unless stated. The first append after a long idle period may also miss the page cache.
//
// Errors: kDataLoss is damage below the durable end. It is never reported as "end of log", which
// would hide the loss. kOutOfRange: the offset is outside [readable_start, end].
// kResourceExhausted: disk full; nothing was appended. Any other write error fails the log: later
// appends return it.

#pragma once

#include <absl/container/inlined_vector.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <absl/types/span.h>

#include <algorithm>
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
#include "common/invariant.h"
#include "storage/disk/disk.h"
#include "storage/journal/flush_scheduler.h"
#include "storage/journal/replay.h"
#include "storage/log/batch_search.h"
#include "storage/log/log_compaction.h"
#include "storage/log/log_damage.h"
#include "storage/log/retention.h"
#include "storage/log/segment/gap.h"
#include "storage/log/segment/segment_list.h"
#include "storage/log/state/flush_state.h"
#include "storage/log/state/side_files.h"
#include "storage/log/tail_cache.h"

namespace barnabas::storage {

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
  bool checksums = false;  // the epoch checkpoint gets a checksum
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
  std::optional<Offset> local_start = std::nullopt;
  // This log's batches in the disk's journal. After an unclean stop, recovery appends those that
  // continue the segments (S23).
  const JournaledTail* journaled = nullptr;
  // Damage becomes a gap (gap.h), if its offsets and epoch are certain and it cannot be a torn
  // write. With `local_start`, a missing first segment counts as damage too.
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

// Kept between the attempts of one search by timestamp, so that an attempt continues where the last
// one missed the page cache. A truncation makes the search start again.
struct TimestampSearch {
  uint64_t generation = 0;
  Offset resume{0};  // the segments below this offset have no match
  size_t segments_visited = 0;
  // If `deferred` is due after an attempt, the caller runs it and tries again.
  DeferredSearches deferred{};
  Offset below{
      INT64_MAX};  // set with a deferral, so that max_timestamp() does not chase a producer
};

class Log {
 public:
  // Opens or creates `directory` (files appear with the first append). Waits for the disk.
  static absl::StatusOr<std::unique_ptr<Log>> open(Disk& disk, std::string directory,
                                                   LogOptions options, RecoveryHints hints);

  Offset local_start() const { return local_start_; }
  Offset readable_start() const { return std::max(local_start_, segments_[0].base()); }
  Offset end() const { return end_; }
  Offset durable_end() const { return flush_.durable_end(); }
  Offset file_synced_end() const { return flush_.file_synced_end(); }
  // Until a flush round has covered it, an append waits for a sync.
  bool has_unsynced_truncation() const { return files_.truncation_pending(); }
  uint64_t size_bytes() const { return segments_.bytes(); }
  const std::string& directory() const { return home_.directory; }
  const RecoveryReport& recovery() const { return report_; }
  const SegmentList& segments() const { return segments_; }
  // Counts truncations. Between two of them, a segment with the same id only grows.
  uint64_t generation() const { return flush_.generation(); }
  // A producer snapshot is due at this offset whenever it changes.
  Offset active_segment_base() const { return active().base(); }
  SnapshotFiles& snapshots() { return snapshots_; }
  const SnapshotFiles& snapshots() const { return snapshots_; }
  TxnIndexFiles& txn_indexes() { return txn_indexes_; }
  const TxnIndexFiles& txn_indexes() const { return txn_indexes_; }

  // ---- Append ----
  // `batches`: one or more whole, validated v2 batches from a client. They are stored unchanged,
  // except that base offset and leader epoch (both outside the CRC) are set to continue this log.
  // One gathered write copies the bytes into the page cache. `epoch` must not be older than
  // last_epoch(); a newer epoch begins with this append.
  absl::StatusOr<Appended> append_as_leader(std::string_view batches, LeaderEpoch epoch,
                                            WallTime now);
  // `batches` as fetched from the leader; the first must begin exactly at end(). An empty batch
  // from the leader's compaction may begin earlier, and is trimmed to end(). Ignores a partial last
  // batch, and batches beyond the 31-bit offset range of one segment: the result tells how much was
  // appended. Checks CRCs.
  absl::StatusOr<Appended> append_as_follower(std::string_view batches, WallTime now);

  // ---- Read ----
  // With `cold`, a page cache miss in a segment or an index returns kUnavailable instead of
  // waiting, and `cold` names the bytes to load first (read_around_lock()).

  // Whole batches from the one that contains `from`, as many as fit max_bytes, none that holds an
  // offset at or above `below`. `at_least_one`: the first batch is returned even if it alone is
  // larger. Empty when from == end() or nothing lies below `below`.
  absl::StatusOr<Buffer> read(Offset from, size_t max_bytes, Offset below, bool at_least_one,
                              ColdBytes* cold = nullptr) const {
    return read({from, max_bytes, below, at_least_one}, cold, nullptr);
  }
  // With `unlocked`, a call that needs a file returns kUnavailable and leaves `unlocked` due. The
  // caller runs it without the lock, and repeats the call. That returns the result, unless the log
  // has changed under it (S95). Then, and for any further read, the file is read under the lock.
  absl::StatusOr<Buffer> read(const ReadRequest& request, ColdBytes* cold,
                              FileRead* unlocked) const;
  // For a log that serves pinned reads: the sockets of an earlier process may still hold its pages.
  void assume_pinned() { segments_.set_pinned_end(end_); }
  // A leader's hint: offsets at or above `from` will be read soon and should stay in memory
  // (tail_cache.h). Applies until the next call or append_as_follower().
  void expect_reads(Offset from) { tail_.keep_from(from); }
  // The first gap (gap.h) that ends after both `from` and readable_start().
  std::optional<Gap> next_gap(Offset from) const;
  // Where the segment that holds `offset` ends; one read goes no further.
  Offset segment_end(Offset offset) const;
  // Size of the batches from the one that holds `from` up to, but excluding, the one that holds
  // `to`. Looks up only the two ends.
  absl::StatusOr<uint64_t> bytes_between(Offset from, Offset to, ColdBytes* cold = nullptr) const;
  // The first record below `below` with a timestamp at or after `timestamp_ms`, if any.
  absl::StatusOr<std::optional<TimestampHit>> find_timestamp(
      int64_t timestamp_ms, Offset below, ColdBytes* cold = nullptr,
      TimestampSearch* search = nullptr) const;
  absl::StatusOr<std::optional<TimestampHit>> max_timestamp(
      Offset below, ColdBytes* cold = nullptr, TimestampSearch* search = nullptr) const;

  // ---- Epochs ----
  // -1 for an empty log that never had one.
  LeaderEpoch last_epoch() const { return epochs_.cache().last(); }
  // The oldest epoch whose end offset is known. -1 as for last_epoch().
  LeaderEpoch first_epoch() const { return epochs_.cache().first(); }
  // Largest epoch <= `asked` and the offset where it ends (KIP-101, KIP-279).
  // {-1, -1} also if `asked` is newer than last_epoch().
  EpochEnd epoch_end(LeaderEpoch asked) const;
  // Epoch of the record just below `offset`; -1 when there is none.
  LeaderEpoch epoch_before(Offset offset) const;
  // A leader begins its epoch at end() before it appends anything. Written lazily (S25).
  absl::Status begin_epoch(LeaderEpoch epoch);

  // ---- Shape ----
  // Drops [to, end). A batch that holds `to` is dropped whole, so end() may be below `to`. Lowers
  // durable_end at once and increments the generation, so that earlier flush completions are
  // ignored (S17). The caller should notify the flush scheduler: the next append waits for an fsync
  // unless a flush round has made the truncation durable, directory included. Until then, a crash
  // may bring back the dropped batches. kResourceExhausted: nothing has changed, so try again.
  absl::Status truncate(Offset to);
  // Drops all batches and continues at `at` (for a follower that fell below the leader's log start
  // offset). Otherwise like truncate().
  absl::Status restart_at(Offset at);
  // Raises the local start to `to` (<= end()), never lowers it. Drops only whole segments.
  absl::Status advance_start(Offset to);
  // The local start that `rules` call for; local_start() if nothing has expired. Offsets at or
  // above `limit` are kept.
  absl::StatusOr<Offset> retention_start(const RetentionRules& rules, Offset limit, WallTime now);
  // Rolls the active segment if all of it is below the local start. Its file can be deleted
  // once a flush round has made the new segment's name durable.
  absl::Status roll_if_all_deleted();
  // Returns up to `at_most` files that truncation or advance_start() renamed to `.deleted` at least
  // delete_delay ago. The caller must remove them.
  absl::StatusOr<std::vector<DeletedFile>> take_deleted(size_t at_most, Instant now);
  // True while take_deleted() has files to return, now or later.
  bool has_deletions() const;
  // Closes the active segment, unless it is empty or has never been flushed.
  absl::Status roll_now();
  // Rolls the active segment if it is older than segment_age. Cheap enough to call often.
  absl::Status roll_if_old(WallTime now);
  // Frees a large in-memory index if nothing was appended since the last call. The index is written
  // to its files, which the next flush round syncs. The next append loads it again.
  absl::Status drop_idle_index();
  // Shortens the scan after a crash: writes the active segment's new index entries and the leader
  // epochs, if the segment has grown by `least_bytes` since the last save. Does not sync.
  absl::Status save_index(uint64_t least_bytes);
  void set_options(const LogOptions& options);

  // ---- Compaction and damage ----
  LogCompaction& compaction() { return compaction_; }
  const LogCompaction& compaction() const { return compaction_; }
  LogDamage& damage() { return damage_; }
  const LogDamage& damage() const { return damage_; }

  // ---- Durability (see FlushScheduler) ----
  // Appends of up to `journal_room` bytes may go into the journal, if only records have changed.
  // The caller sets JournalEntry::log.
  std::optional<FlushWork> begin_flush(size_t journal_room);
  // True if durable_end() moved. Ignores tickets of another incarnation or generation (S17). An
  // error in `status` fails the log.
  bool complete_flush(const FlushTicket& ticket, const absl::Status& status);
  // True if the last round could not cover all records, so that another one is due without a new
  // append.
  bool has_staged_segments() const { return active().staged(); }
  // For a log that was copied to this disk: the journal may hold batches of an earlier copy (S22).
  void void_journal() { flush_.void_journal_from(local_start_); }
  // For a clean shutdown: syncs everything, indexes and epochs included. Waits for the disk.
  absl::Status close();
  // For a log that has failed: syncs what was written and writes nothing, so that recovery can open
  // it and the journal is not needed. Changes nothing if a segment's file is missing.
  absl::Status close_files();

  // The first invariant of this log that did not hold, or nullptr. The log must not be used then.
  const char* broken_invariant() const { return invariants_.broken(); }

 private:
  friend class LogCompaction;
  friend class LogDamage;
  using Batches = absl::InlinedVector<kafka::BatchView, 4>;

  Log(Disk& disk, std::string directory, LogOptions options);
  absl::Status recover(const RecoveryHints& hints);
  void check_offsets();
  Segment& active() const { return segments_.active(); }

  absl::Status append(const Batches& batches, absl::Span<const std::string_view> pieces,
                      size_t size, LeaderEpoch epoch, WallTime now);
  absl::Status roll_before(const Batches& batches, size_t bytes, WallTime now);
  absl::Status roll();
  WallTime active_since(WallTime now);
  bool is_old(std::chrono::milliseconds age) const;
  absl::Status publish_staged();
  std::optional<FlushWork> make_journal_work(size_t room);

  absl::Status detach_pinned(const Segment& segment, Boundary cut);
  absl::Status drop_unreadable();
  absl::Status drop_segments_from(size_t first);
  absl::Status set_aside(const Segment& segment);
  // Replaces the files of `old` with those that were written and synced with `copy_suffix`.
  // False: the segment was deleted. If `old` spans several, they are merged (segment_merge.h).
  absl::StatusOr<bool> replace_segment(const ClosedSegment& old, std::string_view copy_suffix);
  void dropped_tail(Offset new_end);

  // Position, within its segment, of the batch that holds `offset`.
  absl::StatusOr<uint64_t> position_of(Offset offset) const;
  // The index of the first segment that may hold `timestamp_ms` or a later one below `below`.
  absl::StatusOr<size_t> skip_older_segments(int64_t timestamp_ms, Offset below,
                                             TimestampSearch* search) const;

  Invariants invariants_;
  LogOptions options_;
  std::shared_ptr<LogResources> resources_;
  SegmentHome home_;
  LogFiles files_{home_};
  SegmentList segments_{home_};  // never empty after recover()
  EpochCheckpoint epochs_;
  SnapshotFiles snapshots_{files_};
  TxnIndexFiles txn_indexes_{files_};
  DeletedFiles deleted_;
  FlushState flush_;
  mutable PageCacheAdvice page_cache_;
  TailCache tail_;
  LogCompaction compaction_{*this, files_};
  LogDamage damage_{*this};

  Offset local_start_{0};
  Offset end_{0};
  std::optional<WallTime> active_since_;  // see active_since()
  RecoveryReport report_;
  bool appended_ = false;  // since the last drop_idle_index()
};

}  // namespace barnabas::storage
