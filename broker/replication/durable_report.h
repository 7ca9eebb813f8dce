// A follower's report of one replica's durable end to the leader (S16), and the leader's response.

#pragma once

#include "common/ids.h"
#include "kafka/errors.h"

namespace barnabas::replication {

// One partition of a DurableReport request.
struct DurableReport {
  LeaderEpoch leader_epoch;
  Offset durable_end;
  LeaderEpoch epoch_before_end;
  Offset local_start = kNoOffset;   // -1: not reported
  Offset compacted_to = kNoOffset;  // -1: unchanged since the last report
  friend bool operator==(const DurableReport&, const DurableReport&) = default;
};
struct DurableReportAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  Offset high_watermark = kNoOffset;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  Offset all_compacted_to = kNoOffset;  // every replica has compacted up to here; -1: unknown
};

}  // namespace barnabas::replication
