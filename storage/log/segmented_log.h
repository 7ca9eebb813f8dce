// The implementation of Log (log.h).
//
//   append   parse headers -> roll if due -> one gathered write -> index, epochs, tail cache
//   read     tail cache, or: segment by offset -> index -> one read -> walk headers
//   flush    FlushWork lists the files and directories changed since the last flush round

#pragma once

#include <absl/container/inlined_vector.h>

#include <array>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "storage/log/log.h"
#include "storage/log/recovery.h"
#include "storage/log/resources.h"
#include "storage/log/segment/epoch_cache.h"
#include "storage/log/segment/segment.h"

namespace barnabas::storage {

class SegmentedLog final : public Log {
 public:
  SegmentedLog(Disk& disk, std::string directory, LogOptions options);

  absl::Status recover(const RecoveryHints& hints);

  Offset start() const override { return start_; }
  Offset end() const override { return end_; }
  Offset durable_end() const override { return durable_end_; }
  Offset settled_end() const override { return settled_end_; }
  uint64_t size_bytes() const override;
  const std::string& directory() const override { return home_.directory; }
  const RecoveryReport& recovery() const override { return report_; }

  absl::StatusOr<Appended> append_as_leader(std::string_view batches, LeaderEpoch epoch,
                                            WallTime now) override;
  absl::StatusOr<Appended> append_as_follower(std::string_view batches, WallTime now) override;

  absl::StatusOr<Buffer> read(Offset from, size_t max_bytes, Offset below, bool at_least_one,
                              ColdBytes* cold) const override;
  void expect_reads(Offset from) override { tail_.keep_from(from); }
  Offset skip_emptied(Offset from) const override;
  Offset segment_end(Offset offset) const override;
  absl::StatusOr<uint64_t> bytes_between(Offset from, Offset to) const override;
  absl::StatusOr<std::optional<TimestampHit>> find_timestamp(int64_t timestamp_ms,
                                                             Offset below) const override;
  absl::StatusOr<std::optional<TimestampHit>> max_timestamp(Offset below) const override;

  LeaderEpoch last_epoch() const override { return epochs_.last(); }
  LeaderEpoch first_epoch() const override { return epochs_.first(); }
  EpochEnd epoch_end(LeaderEpoch asked) const override;
  LeaderEpoch epoch_before(Offset offset) const override;
  absl::Status begin_epoch(LeaderEpoch epoch) override;

  absl::Status truncate(Offset to) override;
  absl::Status restart_at(Offset at) override;
  absl::Status advance_start(Offset to) override;
  absl::StatusOr<Offset> retention_start(const RetentionRules& rules, Offset limit,
                                         WallTime now) override;
  absl::Status roll_if_all_deleted() override;
  absl::StatusOr<std::vector<DeletedFile>> take_deleted(size_t at_most, Instant now) override;
  bool has_deletions() const override;
  absl::Status roll_if_old(WallTime now) override;
  absl::Status drop_idle_index() override;
  absl::Status save_index(uint64_t least_bytes) override;
  void set_options(const LogOptions& options) override;

  absl::StatusOr<std::optional<CompactionPlan>> compaction_plan(const CompactionRules& rules,
                                                                Offset limit,
                                                                WallTime now) override;
  absl::StatusOr<bool> replace_segment(const CompactionPlan& plan,
                                       const ClosedSegment& segment) override;
  bool is_valid(const CompactionPlan& plan) const override {
    return plan.generation == generation_ && !closed_;
  }
  void compacted(const CompactionPlan& plan, Offset to) override;
  Offset compacted_to() const override { return compacted_to_; }

  std::optional<SegmentSnapshot> segment_at(Offset offset) const override;
  bool is_current(const SegmentSnapshot& snapshot) const override;
  std::vector<Offset> take_suspects() override;
  void suspect(Offset base) override { segments_[segment_index(base)]->suspect(); }
  void set_gaps(Offset base, std::vector<Gap> gaps) override;
  std::optional<Gap> next_gap(Offset from) const override;
  absl::Status roll_now() override;
  absl::StatusOr<bool> locate_damage() override;
  absl::Status reject_epochs_from(LeaderEpoch epoch) override;
  absl::Status replace_index(const SegmentSnapshot& snapshot, const SegmentIndex& index) override;
  absl::StatusOr<std::vector<std::string>> restore_side_files() override;

  std::optional<FlushWork> begin_flush(size_t journal_room) override;
  bool complete_flush(const FlushTicket& ticket, const absl::Status& status) override;
  bool has_staged_segments() const override { return active().staged(); }

  absl::Status write_snapshot(Offset at, std::string_view bytes, Offset committed) override;
  absl::StatusOr<std::optional<std::pair<Offset, std::string>>> latest_snapshot(
      Offset not_after) const override;
  absl::Status drop_snapshots() override;
  Offset active_segment_base() const override { return active().base(); }

  Offset segment_base(Offset offset) const override {
    return segments_[segment_index(offset)]->base();
  }
  absl::Status write_txn_index(Offset base, std::string_view bytes) override;
  absl::StatusOr<std::string> read_txn_index(Offset base) const override;
  std::vector<Offset> txn_indexes() const override {
    return {txn_indexes_.begin(), txn_indexes_.end()};
  }

  absl::Status close() override;

 private:
  using Batches = absl::InlinedVector<kafka::BatchView, 4>;
  // Where a reader stopped: the next read of a sequential reader needs no index.
  struct Hint {
    Offset offset = kNoOffset;
    const Segment* segment = nullptr;
    uint64_t position = 0;
  };

  Segment& active() const { return *segments_.back(); }
  // Index of the last segment that begins at or before `offset`; 0 if there is none.
  size_t segment_index(Offset offset) const;
  absl::Status usable() const;
  absl::Status failed_with(const absl::Status& status);

  absl::Status append(const Batches& batches, absl::Span<const std::string_view> pieces,
                      size_t size, LeaderEpoch epoch, WallTime now);
  absl::StatusOr<int64_t> newest_record_ms(Segment& segment) const;
  absl::Status settle_truncation();
  absl::Status roll_before(const Batches& batches, size_t bytes, WallTime now);
  absl::Status roll();
  bool name_is_durable(const Segment& segment) const;
  absl::Status publish_staged();
  Offset published_end() const;
  WallTime active_since(WallTime now);
  std::optional<FlushWork> make_journal_work(size_t room);
  FlushWork::Pages take_unread_pages();
  bool is_old(std::chrono::milliseconds age) const;
  std::chrono::milliseconds jitter_of(const Segment& segment) const;
  absl::Status drop_unreadable();
  void mark_dirty(const FilePtr& file);
  absl::Status mark_identity_dirty();
  absl::Status set_aside(const Segment& segment);
  // Writes a temporary file and renames it. A crash before the next flush round may leave it torn.
  absl::Status write_side_file(const std::string& path, std::string_view bytes);
  absl::Status remove_txn_index(Offset base);
  absl::Status write_epochs();
  bool wants_checksums() const;
  absl::Status write_epoch_checksum(std::string_view checkpoint);
  // Where truncate(to) cuts its segment: at the batch or the gap that holds `to`.
  absl::StatusOr<Boundary> find_cut(Segment& segment, Offset to);
  absl::Status write_epochs_after_cut();
  absl::Status failed_halfway(const absl::Status& status);
  absl::Status drop_snapshots_above(Offset offset);
  void dropped_tail(Offset new_end);
  void forget_hints() const { hints_ = {}; }

  absl::StatusOr<Buffer> read_segments(const ReadRequest& request) const;
  // Uses the headers of the batches that end in [from, below).
  absl::StatusOr<LargestTimestamp> largest_timestamp_within(Offset from, Offset below) const;
  // Position, within its segment, of the batch that holds `offset`.
  absl::StatusOr<uint64_t> position_of(Offset offset) const;

  Disk& disk_;
  LogOptions options_;
  std::shared_ptr<LogResources> resources_;
  SegmentHome home_;
  std::vector<std::unique_ptr<Segment>> segments_;  // never empty after recover()
  std::optional<WallTime> active_since_;            // see active_since()
  bool appended_ = false;                           // since the last drop_idle_index()
  EpochCache epochs_;
  bool epochs_dirty_ = false;
  bool epochs_owed_ = false;    // the checkpoint names truncated epochs: write it before appending
  std::string epoch_checksum_;  // name of the checkpoint's `.crc` file; empty: there is none
  std::optional<Boundary> lone_epoch_;  // see RecoveredLog
  std::vector<Offset> snapshots_;
  std::set<Offset> txn_indexes_;
  struct Aside {
    std::string path;
    std::optional<Instant> due;  // set by the first take_deleted() that sees the file
  };
  std::list<Aside> deleted_;
  RecoveryReport report_;
  TailCache tail_;
  mutable std::array<Hint, 4> hints_;
  mutable size_t next_hint_ = 0;

  Offset compacted_to_{0};  // not persisted: one extra pass after a restart is cheap

  Offset start_{0};
  Offset end_{0};
  Offset durable_end_{0};
  Offset settled_end_{0};
  // The batches that end at end_ and at durable_end_, if this process appended them.
  std::optional<BatchLink> last_;
  std::optional<BatchLink> last_durable_;
  uint64_t written_back_ = 0;  // bytes of the active segment whose writeback has been started
  uint64_t eviction_checked_to_ =
      0;                       // bytes of the active segment that take_unread_pages() has handled
  bool copied_ = false;        // the last append was as a follower
  mutable bool read_ = false;  // a segment was read since take_unread_pages() last decided
  // From this offset on, the journal may hold batches that are no longer part of this log.
  std::optional<Offset> void_from_;
  absl::Status failure_;
  bool closed_ = false;
  bool keeps_gaps_ = false;  // see RecoveryHints

  const uint64_t incarnation_;
  uint64_t generation_ = 0;
  bool truncation_pending_ = false;  // a truncation may not be durable yet
  bool cut_pending_ = false;  // likewise for a failed append's rollback; no round clears this
  std::vector<FilePtr> dirty_files_;  // touched since the last round that synced them
  SyncSet in_flight_;                 // taken by the flush round in progress
  // An empty active segment whose file was created before its first record, so that the earlier
  // segments can be deleted. `state` tracks the sync of the file's name.
  enum class Name { kMade, kInFlight, kDurable };
  struct EarlyName {
    Offset base;
    Name state = Name::kMade;
  };
  std::optional<EarlyName> early_name_;
  bool directory_dirty_ = false;
  bool parent_dirty_ = false;
  // The checksum of partition.metadata, while that still has to go into a flush round.
  std::optional<uint32_t> unsynced_identity_;
};

}  // namespace barnabas::storage
