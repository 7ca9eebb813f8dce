// What a follower's broker tells a leader's of one replica (S16), and what it hears.

#pragma once

#include "common/ids.h"
#include "kafka/errors.h"

namespace barnabas::replication {

// One line of a DurableReport.
struct DurableReport {
  LeaderEpoch leader_epoch;
  Offset durable_end;
  LeaderEpoch epoch_before_end;
  Offset log_start = kNoOffset;     // -1: not said
  Offset compacted_to = kNoOffset;  // -1: unchanged since the last report
  friend bool operator==(const DurableReport&, const DurableReport&) = default;
};
struct DurableReportAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  Offset high_watermark = kNoOffset;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  Offset all_compacted_to = kNoOffset;  // by every replica; -1: not known
};

}  // namespace barnabas::replication
