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

#pragma once

#include <absl/container/btree_set.h>

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "broker/coordinator/effects.h"
#include "broker/share/delivery/offset_ranges.h"
#include "broker/share/delivery/stored_state.h"
#include "common/random.h"
#include "kafka/errors.h"
#include "metadata/group_settings.h"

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

// The offsets of one record batch in the log.
struct LogBatch {
  int64_t first = 0;
  int64_t end = 0;
  bool deliverable = true;  // false: a marker, an aborted batch, or one without records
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
  void acquire(Acquisition& acquisition, int64_t from, std::span<const LogBatch> batches, Now now);
  // All or nothing. `acks` ascend and do not overlap. The member must hold each lock.
  kafka::ErrorCode acknowledge(MemberId member, std::span<const Ack> acks, Now now);
  // The member's session has ended. Its delivery attempts count; `back_off` delays the retries.
  void release(MemberId member, bool back_off, Now now);
  void log_start_moved(int64_t log_start);

  std::optional<Instant> next_deadline() const;
  void tick(Now now);

  // ---- Storage and dead letters ----

  // The changes since the last call.
  std::vector<StateBatch> take_changes() { return std::exchange(changes_, {}); }
  // Reports that these changes are durable.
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

  bool locks_exhausted() const;
  bool backlog_full() const;
  // The first range of this phase that reaches `from` or beyond, cut to begin there.
  std::optional<Range> next_in(Phase phase, int64_t from) const;
  std::optional<Range> next_acquirable(int64_t from) const;
  // The end of the part of `range` that the acquisition takes; range.first: nothing.
  int64_t end_of_acquirable_part(Acquisition& acquisition, const Range& range,
                                 std::span<const LogBatch> batches) const;
  // Completes the offsets that a fetch would otherwise acquire, and returns their number.
  int64_t skip(int64_t first, int64_t end);
  void apply(AckType type, const Range& range, Now now);
  void attempt_failed(const Range& range, bool back_off, Now now);
  void give_up(const Range& range, Cause cause);
  void complete(const Range& range);
  void set(const Range& range, const State& state);

  metadata::ShareGroupSettings settings_;
  Random& random_;
  OffsetRanges<State, Index> ranges_;
  std::vector<StateBatch> changes_;
  uint64_t version_ = 0;
  DeliveryCounters counters_;
};

// The delay after the failure of delivery number `delivery_count`.
Duration retry_delay(const metadata::RetryBackoff& backoff, int delivery_count, Random& random);

}  // namespace barnabas::share
