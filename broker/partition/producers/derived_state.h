// Everything that a partition derives from its log's batches: producers, open transactions and
// aborted transactions. It is recovered from the newest valid snapshot and the batches after it.
//
// A damaged range of the log (storage/log/segment/gap.h) may hide markers, first batches and
// sequences. Recovery skips it and remembers that, also in snapshots. Until the range can be read,
// the last stable offset stays before the transactions that were open there.
//
// Not thread-safe: the caller holds the partition lock.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/partition/producers/aborted_index.h"
#include "broker/partition/producers/producer_state.h"
#include "common/clock.h"
#include "storage/log/log.h"

namespace barnabas::partition {

class DerivedState {
 public:
  explicit DerivedState(size_t max_producers, size_t max_cached = AbortedIndex::kMaxCached)
      : producers_(max_producers), aborted_(max_cached) {}

  ProducerState& producers() { return producers_; }
  const ProducerState& producers() const { return producers_; }
  AbortedIndex& aborted() { return aborted_; }
  const AbortedIndex& aborted() const { return aborted_; }

  // Applies an appended batch whose first record is at `base`.
  void apply(const storage::Log& log, const kafka::BatchView& batch, Offset base, WallTime now,
             std::optional<LeaderEpoch> stamped = std::nullopt);
  void log_start_moved(Offset start);
  void clear();
  // The state has seen no batch below this offset, because no snapshot was found; 0 otherwise.
  Offset known_from() const { return known_from_; }
  void set_known_from(Offset offset) { known_from_ = offset; }
  // Below the result, every readable transactional batch has a marker below `committed`.
  Offset last_stable(const storage::Log& log, Offset committed) const;

  // Replaces the whole state. Falls back from a damaged snapshot to an older one, and finally reads
  // the whole log. Errors come from the log.
  absl::Status recover(storage::Log& log, WallTime now);
  bool has_skipped_damage() const { return !skipped_.empty(); }
  // Whether a skipped range has a gap that another replica may still supply.
  bool expects_repair(const storage::Log& log) const;
  // The number of skipped offsets after `offset` that are still unread or were given up.
  int64_t lost_offsets_after(Offset offset) const;
  // Processes the skipped ranges that have since been repaired or deleted.
  absl::Status read_repaired(const storage::Log& log, WallTime now);
  // `at`: the offset after the last applied batch. `committed` is as in SnapshotFiles::write().
  absl::Status write_snapshot(storage::Log& log, Offset at, Offset committed);

 private:
  struct Skipped {
    Offset begin;
    Offset end;
    Offset first_open;  // first offset of the oldest transaction open at `begin`, or -1
  };

  absl::Status replay(const storage::Log& log, Offset not_after, WallTime now);
  // Returns the offset from which the log must be read.
  Offset restore_newest(const storage::Log& log, Offset not_after, WallTime now);
  absl::Status restore(const storage::Log& log, std::string_view bytes, WallTime now);
  std::string trailer() const;
  // The current content of a skipped range. kProducers takes precedence over kDamage.
  // kGivenUp: part of the range was discarded or deleted unread.
  enum class Found { kDamage, kProducers, kGivenUp, kNothing };
  static absl::StatusOr<Found> look_into(const storage::Log& log, const Skipped& range);

  ProducerState producers_;
  AbortedIndex aborted_;
  Offset known_from_{0};
  std::vector<Skipped> skipped_;   // ascending
  std::vector<Skipped> given_up_;  // not in snapshots
};

}  // namespace barnabas::partition
