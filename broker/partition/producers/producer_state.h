// A partition's state of idempotent producers: for each producer id, its epoch and its last five
// batches, to detect duplicates and sequence gaps. For a transactional producer it also holds the
// first offset of the open transaction and the newest coordinator epoch.
//
// The state is a function of the log alone: leader and follower apply the same batches and have the
// same state. Recovery and truncation rebuild it from a snapshot and the batches after it. (Expiry
// uses this process's clock, but expiring a producer only makes more batches acceptable.)
//
// Snapshots use Kafka's format (docs/reference/formats.md). Kafka writes one entry per producer;
// this class writes one per remembered batch, oldest first. Kafka's reader keeps the last entry of
// each id, so either side can read the other's snapshots.
//
// Plain data: no lock, no clock.

#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>
#include <absl/status/status.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/partition/producers/open_transactions.h"
#include "broker/partition/producers/transaction_types.h"
#include "common/clock.h"
#include "common/ids.h"
#include "kafka/errors.h"
#include "kafka/records/batch.h"
#include "storage/log/segment/txn_index.h"

namespace barnabas::partition {

// One appended batch of a producer.
struct ProducedBatch {
  int32_t first_sequence = -1;
  int32_t last_sequence = -1;
  Offset last_offset = kNoOffset;
  int32_t offset_delta = 0;
  int64_t timestamp_ms = -1;

  Offset first_offset() const { return Offset(last_offset.value() - offset_delta); }
  friend bool operator==(const ProducedBatch&, const ProducedBatch&) = default;
};

struct SequenceCheck {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message;
  // Set if the batch duplicates a remembered one, and so must not be appended.
  std::optional<ProducedBatch> duplicate;
  // If the batch skips sequences: the offset of its producer's last record.
  std::optional<Offset> gap_after;
  // The number of skipped sequences, and an offset before any record that had one of them.
  // `skipped` is 0 if that offset is unknown.
  int32_t skipped = 0;
  Offset skipped_after = kNoOffset;
};

class ProducerState {
 public:
  static constexpr size_t kHistory = 5;
  static constexpr size_t kMaxOfEarlierLeaders = 4 * kHistory;

  // Beyond `max_producers`, the longest-idle producers are evicted, several at a time. A producer
  // with an open transaction is never evicted, and at most half may have one.
  explicit ProducerState(size_t max_producers) : max_producers_(max_producers) {}

  // May a client's batch be appended now?
  SequenceCheck check(const kafka::BatchView& batch) const;
  // The next expected base sequence for the producer and epoch of `batch`; nullopt if any sequence
  // is accepted.
  std::optional<int32_t> next_sequence(const kafka::BatchView& batch) const;
  // Whether appending this batch would evict some producers.
  bool evicts(const kafka::BatchView& batch) const;
  // Whether all producers to be evicted have been idle since `since`. A producer that was read from
  // the log at `loaded` is judged by the timestamp of its last batch.
  bool evicts_only_idle(WallTime since, WallTime loaded) const;
  // Applies an appended batch whose first record is at `base`. Returns the transaction that the
  // batch aborts. `now` is for expiry and ages only. `stamped` is the batch's leader epoch in the
  // log, if that differs from the one in `batch`.
  std::optional<storage::AbortedTransaction> apply(
      const kafka::BatchView& batch, Offset base, WallTime now,
      std::optional<LeaderEpoch> stamped = std::nullopt);
  // Forgets producers that have been idle for `expiry`. Returns how many producers it examined.
  size_t expire(WallTime now, std::chrono::milliseconds expiry);
  // Forgets open transactions whose batches are all below `log_start`. A replica that copies the
  // log cannot know of them either. The producer's next batch opens the transaction again.
  void forget_deleted_transactions(Offset log_start);
  void clear();
  // For a state read from a log that may lack some producers' last batches. Copies their sequences
  // from `earlier`, and with `open_transactions` also the transactions that are open only in
  // `earlier`.
  void keep_from(const ProducerState& earlier, bool open_transactions);

  // For a state read from a log that starts at `below`. Adds the batches below that offset from
  // `whole`, the state of a replica that has seen them. It takes no transactions.
  void inherit(const ProducerState& whole, Offset below);

  // ---- Transactions (transaction_checks.cc) ----
  // The caller must add the guard's leader epoch and log end.
  TransactionGuard guard(ProducerId id, ProducerEpoch epoch) const;
  // kNoOffset: the producer has no open transaction.
  Offset transaction_start(ProducerId id) const;
  // May a transactional batch be appended under this guard, or this marker, now?
  SequenceCheck check(const TransactionGuard& guard) const;
  SequenceCheck check(const MarkerArgs& args) const;
  // A batch was appended under `guard`.
  void note_verified(const TransactionGuard& guard);
  // Markers below `end` may be unknown here, so older guards prove nothing.
  void expire_guards(Offset end) { guards_from_ = end; }
  OpenTransactions& transactions() { return transactions_; }
  const OpenTransactions& transactions() const { return transactions_; }
  std::vector<ActiveProducer> describe() const;
  bool has_transactional_producer() const;

  size_t size() const { return producers_.size(); }
  bool contains(ProducerId id) const { return find(id) != nullptr; }
  // The last offset of each producer's last batch, by producer id.
  absl::flat_hash_map<int64_t, Offset> ends() const;

  // `trailer` follows Kafka's fields, under the checksum.
  std::string snapshot(std::string_view trailer = {}) const;
  // Replaces everything. DATA_LOSS if the bytes are damaged; the state is empty then.
  absl::Status restore(std::string_view bytes, WallTime now, std::string_view* trailer = nullptr);

  // Compares only the fields that derive from the log.
  friend bool operator==(const ProducerState& a, const ProducerState& b);

 private:
  struct Producer {
    ProducerEpoch epoch{-1};
    absl::InlinedVector<ProducedBatch, kHistory> history;  // oldest first
    WallTime seen;
    // The last batches of earlier leader epochs, which are not in snapshots. The Java client sends
    // new batches to a new leader before it retries those in flight to the old one.
    std::vector<ProducedBatch> of_earlier_leaders;
    LeaderEpoch leader_epoch{-1};  // of the last batch
    int32_t coordinator_epoch = -1;
    Offset transaction_start = kNoOffset;  // -1: none is open
    // The last offset and the timestamp of the producer's newest batch or marker.
    Offset newest = kNoOffset;
    int64_t timestamp_ms = -1;
    // The newest marker that may have ended a transaction of its present epoch. Not in snapshots.
    Offset last_marker = kNoOffset;

    bool in_transaction() const { return transaction_start != kNoOffset; }
    Offset last_offset() const { return history.empty() ? kNoOffset : history.back().last_offset; }
  };
  static void remember(Producer& producer, const ProducedBatch& batch);
  const Producer* find(ProducerId id) const;
  std::optional<storage::AbortedTransaction> end_transaction(Producer& producer,
                                                             const kafka::TransactionMarker& marker,
                                                             Offset at);
  static void leader_changed(Producer& producer, LeaderEpoch epoch);
  // The producers to forget when there are `count`: a tenth at a time, so that the search is rare.
  std::vector<int64_t> longest_idle(size_t count) const;
  void forget_silent_ones();
  void before_forgetting(const Producer& producer);
  void queue_for_expiry(WallTime seen, int64_t id);

  size_t max_producers_;
  absl::flat_hash_map<int64_t, Producer> producers_;
  // A min-heap with one entry for each producer: a time no later than its `seen`, and its id.
  // Appends do not update it. Any other change of producers_ empties it, and expire() then rebuilds
  // it.
  std::vector<std::pair<WallTime, int64_t>> expiry_queue_;
  OpenTransactions transactions_;
  bool has_ended_copy_ = false;  // since the last snapshot was read
  Offset guards_from_{0};        // a guard from a shorter log is out of date
};

}  // namespace barnabas::partition
