// The partition of an internal topic, as the coordinator of its shard uses it. Thread-safe.

#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <optional>
#include <string>

#include "broker/coordinator/effects.h"
#include "broker/partition/replica/partition.h"

namespace barnabas::coordinator {

struct LogPosition {
  LeaderEpoch leading_in = kNoLeaderEpoch;  // -1: this replica does not lead
  Offset local_start;
  Offset high_watermark;
  Offset end;
};

class CoordinatorLog {
 public:
  virtual ~CoordinatorLog() = default;
  virtual std::string name() const = 0;  // "topic-index"
  virtual LogPosition position() const = 0;
  // As Partition::read_log().
  virtual absl::StatusOr<Buffer> read(Offset from, size_t max_bytes, Offset below) = 0;
  // Wakes `waiter` when the high watermark may have reached `end`, or `epoch` is over. True: that
  // is so already, and the waiter is not kept.
  virtual bool watch(LeaderEpoch epoch, Offset end,
                     const std::weak_ptr<partition::Waiter>& waiter) = 0;
  // Appends with acks=all before it returns, and responds as Partition::produce() does.
  virtual std::optional<partition::ProduceResult> append(const Append& append, Instant deadline,
                                                         Executor& loop,
                                                         partition::ProduceDone done) = 0;
};

std::shared_ptr<CoordinatorLog> coordinator_log_of(std::shared_ptr<partition::Partition> replica);
// Encodes the records as one record batch.
Buffer batch_of(const Append& append);

}  // namespace barnabas::coordinator
