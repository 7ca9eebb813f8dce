// Keeps the state of producers and transactions in step with a replica's log, and decides when to
// write a producer snapshot.
//
// Not thread-safe: the caller holds the partition lock.

#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/partition/producers/derived_state.h"
#include "broker/partition/producers/new_producers.h"
#include "broker/partition/replica/replica.h"

namespace barnabas::partition {

class ProducerTracker {
 public:
  // How long a producer may retry a batch: librdkafka's default, which is above the Java client's.
  static constexpr std::chrono::milliseconds kRetryWindow = std::chrono::minutes(5);
  // Named limit: the part of a partition's producer ids that one user may add in that time.
  // Eviction needs a tenth to be idle, and the first twentieth is not counted, so a tenth remains
  // for others.
  static constexpr size_t kUserSharePercent = 75;

  // The state is empty until rebuild().
  explicit ProducerTracker(const Replica& replica);

  const ProducerState& state() const { return derived_.producers(); }

  // False if a producer that may still retry would have to be forgotten for this batch. Its retry
  // would then be appended twice.
  bool has_room_for(const kafka::BatchView& batch);
  // Whether the batch brings a producer that counts towards its user's share.
  bool takes_share(const kafka::BatchView& batch, std::string_view user) const;
  bool has_share(std::string_view user) const;
  void note_new_producer(std::string_view user) {
    new_producers_.add(user, replica_.clock().now());
  }

  // Reads the state from the newest snapshot and the log after it.
  absl::Status rebuild();
  // Retries a failed rebuild(). It must succeed before any append.
  absl::Status ensure_rebuilt() { return rebuild_pending_ ? rebuild() : absl::OkStatus(); }
  bool has_skipped_damage() const { return derived_.has_skipped_damage(); }
  // As in DerivedState.
  bool expects_repair() const { return derived_.expects_repair(log()); }
  int64_t lost_offsets_after(Offset at) const { return derived_.lost_offsets_after(at); }
  // Reads the repaired parts of the damage that rebuild() skipped. True: there was such damage.
  absl::StatusOr<bool> read_repaired();
  // Whether a patch from a replica that has compacted more, or less, may change which transactions
  // the log holds. `transactional`: the patch has batches of transactions.
  bool is_affected_by_patch(bool transactional) const;
  // After such a patch, and SnapshotFiles::drop_all(): reads the transactions from the whole log.
  absl::Status reread_transactions();
  // Checks the segment's `.txnindex` and, with `whole_log`, the snapshots and the epoch checkpoint.
  // Replaces the damaged ones, and returns their number.
  absl::StatusOr<uint64_t> restore_files(Offset segment, bool whole_log);
  // Expires idle producers, and rolls a segment with very many aborted transactions.
  absl::Status tick();

  // ---- With a remote log ----
  // S42: it has batches below this offset that the state has not seen; -1: none.
  // No snapshot is written until inherit(), so a restart finds the same need.
  Offset lacks_batches_below() const;
  // `snapshot` is from that offset or a later one; empty: there are no producers.
  absl::Status inherit(std::string_view snapshot);

  // ---- Transactions ----
  // Below the result, every transaction has a marker below `committed`.
  Offset last_stable(Offset committed) const;
  Offset last_stable() const { return last_stable(replica_.core().high_watermark()); }
  // The aborted transactions that overlap [from, to).
  absl::StatusOr<storage::AbortedLookup> aborted(Offset from, Offset to,
                                                 storage::ColdBytes* cold = nullptr);
  const char* broken_invariant() const {
    const char* const broken = state().transactions().broken_invariant();
    return broken != nullptr ? broken : derived_.aborted().broken_invariant();
  }
  bool has_aborted() const { return !derived_.aborted().empty(); }
  bool has_aborts_in(Offset segment) const { return derived_.aborted().has_segment(segment); }
  void note_verified(const TransactionGuard& guard) { derived_.producers().note_verified(guard); }
  // After every step.
  void after_step();
  // Compaction has left no ABORT marker in the segments with these base offsets.
  void aborts_compacted(const std::vector<Offset>& segments);
  void add_to(PartitionView& view) const;

  // Applies whole batches that were just appended, the first record at `first`. `copied`: they came
  // from the leader. Returns the size of the batches that the log accepted.
  uint64_t appended(std::string_view batches, Offset first, bool copied);
  // Call rebuild() next.
  void log_truncated() { newest_snapshot_ = Offset{0}; }  // truncation may have removed it
  void log_restarted();
  void log_start_moved() { derived_.log_start_moved(log().local_start()); }

  // Each writes a snapshot if one is needed.
  void before_log_start_moves(Offset to);
  void before_close();
  void at_checkpoint(uint64_t appended_bytes);

 private:
  storage::Log& log() const { return replica_.log(); }
  void snapshot(Offset at);

  const Replica& replica_;
  DerivedState derived_;
  NewProducers new_producers_{kRetryWindow};
  WallTime rebuilt_at_{};
  Instant full_until_{};  // has_room_for() does not search again before this time
  Offset snapshot_base_;  // base offset of the active segment at the last snapshot
  Offset snapshot_at_;
  Offset newest_snapshot_{0};  // the newest snapshot that this process wrote
  uint64_t snapshot_bytes_ = 0;
  // A rebuild failed, e.g. for lack of file descriptors. It must be retried before any append.
  bool rebuild_pending_ = false;
};

}  // namespace barnabas::partition
