// Batches of idempotent producers that were refused for a passing reason and will be sent again.
//
// A producer has several batches on the way, one behind the other:
//
//   first  ---> not the leader yet: refused
//   second ---> the leader by now: a gap!
//
// The gap is an error that ends the producer (and a producer that is not known here yet has no gap:
// its second batch would be appended, and the first then be the one out of order). So what stands
// behind a refused batch is refused for the same passing reason, until that one has come again.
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
  int32_t sequence = -1;  // of its first record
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
  // What was sent behind a refused batch arrives well within it.
  static constexpr Duration kNewLog = std::chrono::seconds(3);

  // The log has never held a record.
  void log_begins(Instant now) { new_until_ = now + kNewLog; }

  // `batch` was refused with `error`. `next`: the sequence that its producer's next batch should
  // have by the log, if the log knows the producer.
  void note(const kafka::BatchView& batch, kafka::ErrorCode error, std::optional<int32_t> next,
            Instant now);
  // The same for a batch that was refused before it reached the replica.
  void note(const RefusedBatch& batch);
  // kNone; or what an earlier batch of the same producer was refused with that has not come yet.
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
  // The entry that still holds for the batch's producer; others are dropped on the way.
  Entries::iterator holding(ProducerId producer, ProducerEpoch epoch, std::optional<int32_t> next,
                            Instant now);

  Entries refused_;
  Instant new_until_{};
};

}  // namespace barnabas::partition
