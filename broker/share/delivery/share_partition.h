// The delivery state of one partition for one share group (KIP-932), as a pure state machine.
// docs/internals/share-groups.md describes the protocol around it.
//
//   [New] --acquire--> [Acquired] --accept, gap--------------------------------------> [Done]
//                       ^   |   \--reject, or failure at the limit--> [Failed]           ^
//               acquire |   | release, lock expiry, end of session       | stored()      | retire()
//                       |   v                                            v               |
//             [Available] <-backoff ends- [Waiting]                 [Archiving] ---------+
//
// Without a backoff a record skips Waiting, and without a dead letter topic it skips Failed and
// Archiving. The start offset is the first offset that is not Done.
//
// Invariants:
//   - At most one member holds an offset, and only that member can acknowledge it.
//   - An offset that has left the cycle of Acquired, Waiting and Available never returns to it.
//   - A delivery count grows by one with each acquisition, and never falls.
//   - A refused acknowledgement changes nothing.
//   - Memory is bounded by the limits on locks and on waiting records, not by the distance between
//     the start offset and the newest delivered offset.
//   - With share.ordering=key, a record is acquired only when the completion of every earlier
//     record with its key is durable (key_order.h). An offset whose record compaction has removed
//     is not acquired.
//   - With share.delivery.delay.ms, a New offset is acquired only once due (delivery_delay.h).

#pragma once

#include <absl/container/btree_set.h>

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "broker/coordinator/effects.h"
#include "broker/share/delivery/delivery_delay.h"
#include "broker/share/delivery/key_order.h"
#include "broker/share/delivery/log_batch.h"
#include "broker/share/delivery/offset_ranges.h"
#include "broker/share/delivery/stored_state.h"
#include "common/random.h"
#include "kafka/errors.h"
#include "metadata/settings/group_settings.h"

namespace barnabas::share {

using coordinator::Now;
// Identifies a member on one broker. Never 0.
using MemberId = uint64_t;

enum class AckType : int8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3, kRenew = 4 };

struct Ack {
  int64_t first = 0;
  int64_t end = 0;
  AckType type = AckType::kAccept;
  friend bool operator==(const Ack&, const Ack&) = default;
};

struct AcquiredRange {
  int64_t first = 0;
  int64_t end = 0;
  int16_t delivery_count = 0;
  friend bool operator==(const AcquiredRange&, const AcquiredRange&) = default;
};

// The records of one partition that one response acquires. May take several reads of the log.
struct Acquisition {
  MemberId member = 0;
  int64_t wanted = 0;  // offsets
  bool exact = false;  // share.acquire.mode=record_limit; otherwise whole batches are acquired

  std::vector<AcquiredRange> ranges{};
  int64_t count = 0;
  int64_t next = 0;       // earlier reads have covered the offsets below
  bool suspects = false;  // holds records that have failed often, and so takes no others
};

struct DeadLetters {
  int64_t first = 0;
  int64_t end = 0;
  int16_t delivery_count = 0;
  Cause cause = Cause::kRejected;
};

// In offsets.
struct DeliveryCounters {
  int64_t delivered = 0;
  int64_t redelivered = 0;
  int64_t accepted = 0;
  int64_t released = 0;
  int64_t rejected = 0;
  int64_t renewed = 0;
  int64_t lock_timeouts = 0;
  int64_t exhausted = 0;
  int64_t dead_letters = 0;
  int64_t deleted = 0;  // by retention or DeleteRecords, before their delivery was complete

  void add(const DeliveryCounters& other);
};

class SharePartition {
 public:
  // How far a whole batch may exceed share.partition.max.record.locks.
  static constexpr int64_t kMaxLockOvershoot = 10'000;
  // The most records in one scan for keys, and so how far the look-ahead may exceed
  // share.partition.max.waiting.records.
  static constexpr int64_t kMaxScanRecords = 10'000;

  enum class Phase : int8_t { kNew, kAcquired, kWaiting, kAvailable, kFailed, kArchiving, kDone };

  // `random` outlives this object.
  SharePartition(const StoredState& stored, metadata::ShareGroupSettings settings, Now now,
                 Random& random);

  void configure(metadata::ShareGroupSettings settings);
  const metadata::ShareGroupSettings& settings() const { return settings_; }

  // ---- Delivery ----

  struct Read {
    int64_t from = 0;
    int64_t offsets = 0;  // about how many offsets to read
  };
  // The part of the log to read next; nullopt: the acquisition is full, or a limit is reached.
  std::optional<Read> next_read(const Acquisition& acquisition) const;
  // `batches` is the log from the offset `from` on. The state may have changed since next_read().
  // Returns an offset from which `batches` must be scanned again, as check_log() does.
  std::optional<int64_t> acquire(Acquisition& acquisition, int64_t from,
                                 std::span<const LogBatch> batches, Now now);
  // All or nothing. `acks` ascend and do not overlap. The member must hold each lock.
  kafka::ErrorCode acknowledge(MemberId member, std::span<const Ack> acks, Now now);
  // The member's session has ended. Its delivery attempts count; `back_off` delays the retries.
  void release(MemberId member, bool back_off, Now now);
  void log_start_moved(int64_t log_start);

  std::optional<Instant> next_deadline() const;
  void tick(Now now);

  // ---- Order and delay ----

  // The members that fetch divide the keys among them.
  void note_fetch(MemberId member, Instant now);
  // The earlier the leader sees a record, the earlier a timestamp in the future is clamped.
  void note_log_end(int64_t log_end, Instant now);
  // The part of the log whose keys are needed next; nullopt: none. Below look_ahead_end(), only
  // its timestamps are needed.
  std::optional<Read> next_scan() const;
  // `batches` is the log from the offset `from` on. Applies the delay, and returns the end of the
  // part whose keys are needed.
  int64_t scan_end(int64_t from, std::span<const LogBatch> batches, Now now);
  // Takes the keys from next_scan() on, up to scan_end() at most. Below look_ahead_end(), it only
  // completes the offsets that have no record.
  void look_ahead(const KeyScan& scan);
  // Completes the offsets of the look-ahead whose batches are gone from `batches`, the log from
  // `from` on. Returns the first offset that must be scanned again: its batch has lost records.
  std::optional<int64_t> check_log(int64_t from, std::span<const LogBatch> batches);
  // Some records of the look-ahead are neither ready nor locked, so no fetch reads them.
  bool holds_records() const;
  // The first offset from `from` on that is not Done.
  int64_t first_unfinished(int64_t from) const;
  int64_t look_ahead_size() const { return order_ == nullptr ? 0 : order_->size(); }
  int64_t look_ahead_end() const { return order_ == nullptr ? 0 : order_->end(); }
  // The memory budget ends the look-ahead at this size, for held_key(). kEndless: it does not.
  void note_memory_limit(int64_t records) { memory_limit_ = records; }
  // False: held_key() has no result.
  bool look_ahead_is_crowded() const;
  // The key that nearly fills the look-ahead. If that is full and all its keys wait for a retry or
  // a dead letter, the one with the most records.
  kafka::HeldKey held_key() const;

  // ---- Storage and dead letters ----

  // The changes since the last call.
  std::vector<StateBatch> take_changes();
  // Reports that these changes, the oldest that were taken, are durable.
  void stored(std::span<const StateBatch> changes);
  // Up to `max` Archiving offsets from `from` on or, if there are none, from the start.
  std::vector<DeadLetters> dead_letters(int64_t from, int64_t max) const;
  // The end of the highest Archiving offsets. There must be some.
  int64_t dead_letters_end() const;
  // Completes offsets that are durable in the dead letter topic. `gaps` of them hold no record.
  void retire(std::span<const DeadLetters> letters, int64_t gaps = 0);

  // ---- Observation ----

  int64_t start() const { return ranges_.start(); }
  Phase phase(int64_t offset) const;
  // Not for kNew.
  int64_t count(Phase phase) const { return ranges_.index().counts[static_cast<size_t>(phase)]; }
  bool holds_locks(MemberId member) const { return ranges_.index().locks.contains(member); }
  size_t range_count() const { return ranges_.size(); }
  // Grows when a fetch that found nothing may find something in the same log.
  uint64_t version() const { return version_; }
  const DeliveryCounters& counters() const { return counters_; }

 private:
  static constexpr size_t kPhases = static_cast<size_t>(Phase::kDone) + 1;

  struct State {
    Phase phase = Phase::kNew;
    int16_t delivery_count = 0;
    Cause cause = Cause::kRejected;  // of kFailed and kArchiving
    MemberId member = 0;             // of kAcquired
    Instant deadline{};              // of kAcquired and kWaiting
    friend bool operator==(const State&, const State&) = default;
  };
  struct Index {
    void added(const auto& range);
    void removed(const auto& range);

    std::array<absl::btree_set<int64_t>, kPhases> firsts;
    std::array<int64_t, kPhases> counts{};
    absl::btree_set<std::pair<Instant, int64_t>> deadlines;
    std::map<MemberId, int64_t> locks;
  };
  using Range = OffsetRanges<State, Index>::Range;

  static bool is_acquirable(Phase phase) {
    return phase == Phase::kNew || phase == Phase::kAvailable;
  }
  static bool is_skippable(Phase phase) { return is_acquirable(phase) || phase == Phase::kWaiting; }
  bool locks_exhausted() const;
  bool backlog_full() const;
  // The first range of this phase that reaches `from` or beyond, cut to begin there.
  std::optional<Range> next_in(Phase phase, int64_t from) const;
  // New offsets count only below `new_end`.
  std::optional<Range> next_acquirable(int64_t from, int64_t new_end) const;
  // The end of the part of `range` that the acquisition takes; range.first: nothing.
  int64_t end_of_acquirable_part(Acquisition& acquisition, const Range& range,
                                 std::span<const LogBatch> batches) const;
  // Completes the offsets that a fetch would otherwise acquire, and returns their number.
  int64_t skip(int64_t first, int64_t end);
  // Skips the offsets in [from, end) that are in no deliverable batch.
  void skip_gaps(int64_t from, int64_t end, std::span<const LogBatch> batches);
  void apply(AckType type, const Range& range, Now now);
  void attempt_failed(const Range& range, bool back_off, Now now);
  void give_up(const Range& range, Cause cause);
  void complete(const Range& range);
  void set(const Range& range, const State& state);

  // ---- share_partition_order.cc ----
  void restart_order();
  void apply_delay(bool raised);
  // The first New offset that is not known to be due.
  int64_t first_delayed() const { return next_in(Phase::kNew, delay_->end())->first; }
  // The end of the offsets that are due, or that a retry may follow.
  int64_t delay_horizon() const;
  // Applies the delay to `batches`, the log from `from` on. Returns their end, up to the horizon.
  int64_t advance_delay(int64_t from, std::span<const LogBatch> batches, Now now);
  std::optional<Range> next_in_order(int64_t from) const;
  // The offsets that the acquisition may have in all.
  int64_t wanted_by(const Acquisition& acquisition) const;
  void order_stored(std::span<const StateBatch> changes);
  bool look_ahead_is_full() const;
  int64_t crowded_size() const;
  int64_t scan_start() const { return first_unfinished(order_->end()); }
  // The first skippable offset in [first, end) whose batch has lost records since its scan; `end`:
  // none.
  int64_t first_to_rescan(int64_t first, int64_t end, std::span<const LogBatch> batches) const;
  // Extends the look-ahead over offsets that hold no deliverable record.
  void look_past(int64_t end);

  metadata::ShareGroupSettings settings_;
  Random& random_;
  OffsetRanges<State, Index> ranges_;
  std::vector<StateBatch> changes_;
  uint64_t version_ = 0;
  DeliveryCounters counters_;
  int64_t unstored_ = 0;  // changes that were taken, and are not durable

  // Null while their settings are off.
  std::unique_ptr<DeliveryDelay> delay_;
  std::unique_ptr<KeyOrder> order_;
  // The changes from before `order_` that are not durable. It does not know their keys.
  int64_t unstored_before_order_ = 0;
  int64_t memory_limit_ = kEndless;
  std::map<MemberId, Instant> fetched_at_;
  Instant next_member_sweep_{};
};

// The delay after the failure of delivery number `delivery_count`.
Duration retry_delay(const metadata::RetryBackoff& backoff, int delivery_count, Random& random);

}  // namespace barnabas::share
