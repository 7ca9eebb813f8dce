// Batches of idempotent producers that were rejected with a transient error and will be retried.
//
// A producer has several batches in flight:
//
//   first  ---> not the leader yet: refused
//   second ---> the leader by now: a gap!
//
// A sequence gap is fatal to the producer. (An unknown producer shows no gap: its second batch
// would be appended, and the first would then be out of order.) So every batch after a rejected one
// is rejected with the same transient error, until the rejected batch has been retried.
//
// Refusals from before the replica was open come from the connection (api/early_refusals.h). That
// memory is bounded, so in the first moments of a log an unknown producer must also begin with
// sequence 0. Only then: the producers of a topic that was deleted and created again continue.
//
// A hint of this process, not part of the log's state: bounded in number and in time.
//
// Plain data: no lock, no clock.

#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <optional>

#include "common/clock.h"
#include "kafka/errors.h"
#include "kafka/records/batch.h"

namespace barnabas::partition {

struct RefusedBatch {
  ProducerId producer{-1};
  ProducerEpoch epoch{-1};
  int32_t sequence = -1;  // the batch's base sequence
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  Instant when;

  static RefusedBatch of(const kafka::BatchView& batch, kafka::ErrorCode error, Instant when) {
    return {batch.producer_id(), batch.producer_epoch(), batch.base_sequence(), error, when};
  }
};

class RefusedSequences {
 public:
  static constexpr size_t kMostProducers = 1000;
  static constexpr Duration kLongest = std::chrono::seconds(30);
  // The batches that were in flight after a rejected one arrive well within this time.
  static constexpr Duration kNewLog = std::chrono::seconds(3);

  // The log has never held a record.
  void log_begins(Instant now) { new_until_ = now + kNewLog; }

  // `batch` was rejected with `error`. `next`: the producer's next expected sequence, if the log
  // knows the producer.
  void note(const kafka::BatchView& batch, kafka::ErrorCode error, std::optional<int32_t> next,
            Instant now);
  // The same for a batch that was refused before it reached the replica.
  void note(const RefusedBatch& batch);
  // The error of an earlier batch of this producer that has not been retried yet, or kNone.
  kafka::ErrorCode before(const kafka::BatchView& batch, std::optional<int32_t> next, Instant now);

  bool empty() const { return refused_.empty(); }

 private:
  struct Refused {
    ProducerEpoch epoch{-1};
    // The base sequences of the first and the last refused batch. The log may get some of them
    // from another leader; the rest must still come first.
    int32_t first = -1;
    int32_t last = -1;
    kafka::ErrorCode error = kafka::ErrorCode::kNone;
    Instant since;
  };
  using Entries = absl::flat_hash_map<int64_t, Refused>;
  // Returns the producer's entry if it still applies, and erases it otherwise.
  Entries::iterator holding(ProducerId producer, ProducerEpoch epoch, std::optional<int32_t> next,
                            Instant now);

  Entries refused_;
  Instant new_until_{};
};

}  // namespace barnabas::partition
