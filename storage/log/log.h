// The segmented log: Kafka v2 record batches back to back, in Kafka's own layout
// (docs/reference/formats.md). The partitions, the coordinators' topics and the Raft log are all
// this class.
//
//   start <= durable_end <= end
//
//   [start, end)      what can be read
//   durable_end       end of the contiguous prefix that is known to be on disk: raised only by
//                     complete_flush(), lowered at once by truncation (S17). After an unclean
//                     start it covers only what has been read past the page cache and synced (S18).
//   settled_end       the same of this log's own files, without what only the disk's journal has
//
// A synchronous state machine over the Disk seam: no thread, no clock, no lock of its own. The
// caller holds the partition's lock for every call; what read() gives owns its bytes. After open()
// nothing waits for the medium but close(), an append that follows hard on a truncation, and reads
// of what the page cache has lost, which the first append after a long silence does too.
//
// Errors: kDataLoss is damage below the durable end, and is never folded into "end of log" (design
// §1.8). kOutOfRange: the offset is below start() or above end(). kResourceExhausted: disk full;
// nothing was appended. Any other write error leaves the log failed: every later append returns it.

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
#include "storage/log/gap.h"
#include "storage/log/retention.h"

namespace barnabas::storage {

class SegmentIndex;
class LogResources;  // storage/log/resources.h: descriptors and tail caches under common limits

struct LogOptions {
  // A segment grows beyond this only while very many others wait for a flush or, with
  // segments_go_in_order, while nothing of it has been flushed.
  int64_t segment_bytes = int64_t{1} << 30;
  // segment.ms: a segment ends where the next record is so much newer than its first. Where there
  // is no next one, or no timestamp, the clock counts.
  std::chrono::milliseconds segment_age{std::chrono::hours{168}};
  // A part of that age, another for each segment, by which it is rolled sooner: segment.jitter.ms.
  std::chrono::milliseconds segment_jitter{0};
  // How long a file that was set aside stays before it is removed: file.delete.delay.ms.
  std::chrono::milliseconds delete_delay{0};
  int32_t index_interval_bytes = 4096;
  // Named limit: so much index stays in memory while nothing is appended.
  size_t idle_index_bytes = size_t{64} << 10;
  // Named limit: so many zeros are written behind the end while records come a few at a time. A
  // sync costs half where the file need not grow (docs/reference/performance.md). 0 where a torn
  // tail must be told from one that was never written.
  uint64_t spare_bytes = uint64_t{64} << 10;
  // The Raft log keeps its own chain of hashes and wants each append to be exactly one batch.
  bool one_batch_per_append = false;
  // For a log without a log-start checkpoint, in which a gap is damage: a segment that goes is gone
  // for good before the next one is touched. Waits for the medium, once for each.
  bool segments_go_in_order = false;
  // Shared by the logs of one disk; nullptr: of this log's own.
  std::shared_ptr<LogResources> resources = nullptr;
  // True once the epoch checkpoint may get a checksum; nullptr: never. Outlives the log.
  const std::atomic<bool>* checksums = nullptr;
};

// What a start knows about the last stop. Below the recovery point everything is known to be
// durable, so that damage there is kDataLoss; at and above it, the first thing that does not hold
// together ends the log. The recovery point is therefore a promise of the caller: before it calls
// truncate() or restart_at() to below the last one that it made durable, it lowers that one, and
// waits for it.
struct RecoveryHints {
  bool clean = false;                 // the clean-stop marker was there: nothing is scanned
  Offset recovery_point = Offset{0};  // known durable below this; scanned from here on
  // From the log-start checkpoint, which is made durable before advance_start() is called: of the
  // files that it removes, a crash may bring back any.
  std::optional<Offset> log_start = std::nullopt;
  // What the disk's journal holds of this log; after an unclean stop it is put behind what the
  // files hold, where it continues them (S23).
  const JournaledTail* journaled = nullptr;
  // Damage becomes a gap (gap.h), if its offsets and epoch are certain and it cannot be a torn
  // write. With `log_start`, a missing first segment counts as damage too.
  bool keep_gaps = false;
  // The scan skips the part of a segment that save_index() has covered, if it is at least so long.
  uint64_t least_skipped_bytes = UINT64_MAX;
  bool just_created = false;  // this process has made the directory, and nothing has been synced
  // With keep_gaps: no other replica exists, so every sound batch is kept and any damage is a gap.
  bool sole_replica = false;
};

// What open() found, for owners that have promised something about the tail (S6, S10).
struct RecoveryReport {
  Offset scanned_from = kNoOffset;  // -1: nothing was scanned
  Offset cut_at = kNoOffset;        // -1: nothing was cut
  uint64_t cut_bytes = 0;
  // Behind the cut lay a batch whose checksum held: writes that reached the disk out of order, or
  // damage to data that was durable. Only the owner can tell, by what it had promised.
  bool sound_batches_cut = false;
};

struct Appended {
  Offset first;  // offset of the first record
  Offset next;   // the log end behind it
};

struct EpochEnd {  // answer to "where does this epoch end?"; {-1, -1} when nothing is known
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
  // Takes long if the file is large: not under a lock.
  absl::Status remove() const;
};

class Log {
 public:
  // Opens `directory`, or makes it (files appear with the first append). Waits for the medium.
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
  // `batches`: one or more whole, validated v2 batches of a client; they are stored as they are but
  // for base offset and leader epoch, which are set to continue this log (both lie outside the
  // CRC). The bytes are copied into the page cache by one gathered write. `epoch` must not be older
  // than last_epoch(); a newer one begins there.
  virtual absl::StatusOr<Appended> append_as_leader(std::string_view batches, LeaderEpoch epoch,
                                                    WallTime now) = 0;
  // `batches` as a leader served them: the first must begin exactly at end(), or at start() of an
  // empty log; an empty one that begins before that, left by the leader's compaction, is cut there.
  // A batch cut short at the end is ignored, and so is what has more offsets than one segment can
  // name together: the end says what was taken. Checks CRCs.
  virtual absl::StatusOr<Appended> append_as_follower(std::string_view batches, WallTime now) = 0;

  // ---- Read ----
  // Whole batches from the one that contains `from`, as many as fit max_bytes, none that holds an
  // offset at or above `below`. `at_least_one`: the first batch is returned even if it alone is
  // larger. Empty when from == end() or nothing lies below `below`.
  // With `cold` it does not wait for the medium to give the batches: kUnavailable, and `cold` says
  // what to fetch first (read_around_lock()). To find their place it may wait all the same.
  virtual absl::StatusOr<Buffer> read(Offset from, size_t max_bytes, Offset below,
                                      bool at_least_one, ColdBytes* cold = nullptr) const = 0;
  // Advice of a leader: what lies at or above `from` is about to be read, and is best kept in
  // memory (tail_cache.h). Holds until the next call, or an append as follower.
  virtual void expect_reads(Offset from) = 0;
  // Behind the closed segments from `from` on of which compaction left one batch without records.
  virtual Offset skip_emptied(Offset from) const = 0;
  // Where the segment that holds `offset` ends; one read goes no further.
  virtual Offset segment_end(Offset offset) const = 0;
  // How many bytes the batches from the one that holds `from` to before the one that holds `to`
  // have. They are not read: only the two ends are looked up.
  virtual absl::StatusOr<uint64_t> bytes_between(Offset from, Offset to) const = 0;
  // First record with a timestamp at or after `timestamp_ms`, below `below`; nullopt: there is
  // none.
  virtual absl::StatusOr<std::optional<TimestampHit>> find_timestamp(int64_t timestamp_ms,
                                                                     Offset below) const = 0;
  virtual absl::StatusOr<std::optional<TimestampHit>> max_timestamp(Offset below) const = 0;

  // ---- Epochs ----
  virtual LeaderEpoch last_epoch() const = 0;  // -1 for an empty log that never had one
  // The log does not know where older epochs ended. -1 as for last_epoch().
  virtual LeaderEpoch first_epoch() const = 0;
  // Largest epoch <= `asked` and the offset where it ends (KIP-101, KIP-279).
  // {-1, -1} also if `asked` is newer than last_epoch().
  virtual EpochEnd epoch_end(LeaderEpoch asked) const = 0;
  // Epoch of the record just below `offset`; -1 when there is none.
  virtual LeaderEpoch epoch_before(Offset offset) const = 0;
  // A leader begins its epoch at end() before it appends anything. Written lazily (S25).
  virtual absl::Status begin_epoch(LeaderEpoch epoch) = 0;

  // ---- Shape ----
  // Drops [to, end), and of a batch that holds `to` the whole: then end() < `to`. Lowers
  // durable_end at once and moves the generation, so that completions of earlier rounds count for
  // nothing (S17). Tell the flush scheduler: the first append afterwards waits for the medium
  // unless a round has made the truncation durable before, directory included. Until then a crash
  // may bring back what was dropped.
  virtual absl::Status truncate(Offset to) = 0;
  // Drops everything and goes on at `at` (a follower that fell below the leader's log start); in
  // all else like truncate().
  virtual absl::Status restart_at(Offset at) = 0;
  // Drops what lies below `to` (<= end()), whole segments at a time; never goes back.
  virtual absl::Status advance_start(Offset to) = 0;
  // Where the log should start by these rules; start() if nothing is to go. `limit`: what lies at
  // or above it stays.
  virtual absl::StatusOr<Offset> retention_start(const RetentionRules& rules, Offset limit,
                                                 WallTime now) = 0;
  // Begins a new segment if nothing in the active one can be read any more, so that its file can
  // go too, once a flush round has made the new name durable.
  virtual absl::Status roll_if_spent() = 0;
  // Of the files that truncation and advance_start() set aside (renamed to .deleted), at most
  // `at_most` that have been there for delete_delay. They are the caller's to remove.
  virtual absl::StatusOr<std::vector<DeletedFile>> take_deleted(size_t at_most, Instant now) = 0;
  // True while take_deleted() has files to return, now or later.
  virtual bool has_deletions() const = 0;
  // Closes the active segment if it was begun long enough ago (by segment_age); cheap to call
  // often.
  virtual absl::Status roll_if_old(WallTime now) = 0;
  // Gives back the memory of a large index if nothing was appended since the last call: it is
  // written to its files, which the next flush round takes along, and loaded again by the next
  // append.
  virtual absl::Status drop_idle_index() = 0;
  // Shortens the scan after a crash: writes the active segment's new index entries and the leader
  // epochs, if it has grown by `least_bytes` since they were written last. Does not wait.
  virtual absl::Status save_index(uint64_t least_bytes) = 0;
  virtual void set_options(const LogOptions& options) = 0;

  // ---- Compaction (see compaction.h) ----
  // What there is to compact below `limit`; nothing while it does not pay by these rules.
  virtual absl::StatusOr<std::optional<CompactionPlan>> compaction_plan(
      const CompactionRules& rules, Offset limit, WallTime now) = 0;
  // Puts the files that compaction made, and synced, in the place of the segment's. False: the log
  // was cut or lost that segment since, and the plan is void. If `segment` spans several segments,
  // they are merged (segment_merge.h), which waits for the medium.
  virtual absl::StatusOr<bool> replace_segment(const CompactionPlan& plan,
                                               const ClosedSegment& segment) = 0;
  // False: whatever compaction has met in the files since then means nothing.
  virtual bool is_valid(const CompactionPlan& plan) const = 0;
  // The plan is carried out, and on disk, up to `to`.
  virtual void compacted(const CompactionPlan& plan, Offset to) = 0;
  // How far passes since the start of this process have come; 0 before the first.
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
  // No batch can have `epoch` or a later one. If recovery took such an epoch from the last batch
  // alone, where no checksum covers it, that batch becomes a gap.
  virtual absl::Status reject_epochs_from(LeaderEpoch epoch) = 0;
  // Stores `index`, which is sealed and covers the whole closed segment, if that is still current.
  virtual absl::Status replace_index(const SegmentSnapshot& snapshot,
                                     const SegmentIndex& index) = 0;
  // Removes damaged producer snapshots and brings the epoch checkpoint up to date. Returns the
  // paths of the damaged files.
  virtual absl::StatusOr<std::vector<std::string>> restore_side_files() = 0;

  // ---- Durability (see FlushScheduler) ----
  // `journal_room`: what is small, and nothing but records, may go into the journal. Whoever calls
  // names the log in the entry.
  virtual std::optional<FlushWork> begin_flush(size_t journal_room) = 0;
  // True if durable_end() moved. Drops tickets of another incarnation or generation (S17). A failed
  // status makes the log failed.
  virtual bool complete_flush(const FlushTicket& ticket, const absl::Status& status) = 0;
  // True if the last round could not cover all records, so that another one is due without a new
  // append.
  virtual bool has_staged_segments() const = 0;

  // ---- Producer state (bytes are the partition's business), `%020d.snapshot` ----
  virtual absl::Status write_snapshot(Offset at, std::string_view bytes, Offset committed) = 0;
  virtual absl::StatusOr<std::optional<std::pair<Offset, std::string>>> latest_snapshot(
      Offset not_after) const = 0;
  // Removes all snapshots. Waits for the medium.
  virtual absl::Status drop_snapshots() = 0;
  // Base offset of the newest segment: a snapshot is due there when it has moved.
  virtual Offset active_segment_base() const = 0;

  // ---- Aborted transactions (the partition's business too), `%020d.txnindex` ----
  // Base offset of the segment that holds `offset`; of the first one for an offset below it.
  virtual Offset segment_base(Offset offset) const = 0;
  // Replaces the file of that segment, without a sync of its own. No bytes: removes it. The file is
  // also removed with its segment.
  virtual absl::Status write_txn_index(Offset base, std::string_view bytes) = 0;
  virtual absl::StatusOr<std::string> read_txn_index(Offset base) const = 0;
  // The base offsets of the files that exist.
  virtual std::vector<Offset> txn_indexes() const = 0;

  // Everything on disk, indexes and epochs included; for a clean stop. Waits.
  virtual absl::Status close() = 0;
};

}  // namespace barnabas::storage
