// Advances the log start offset. The leader decides, for retention or DeleteRecords, and followers
// copy its log start. The new offset is checkpointed (LogStarts) before the log moves:
//
//   want() --min(.., Replica::committed_end())--> due() --checkpoint--> move()
//
// With a remote log this is only the local start (remote_log.h).
//
// Not thread-safe: the caller holds the partition lock.

#pragma once

#include <algorithm>
#include <optional>

#include "broker/partition/replica/fetch_waiters.h"
#include "broker/partition/replica/outcome.h"
#include "broker/partition/replica/parked_deletes.h"
#include "broker/partition/replica/producer_tracker.h"
#include "broker/partition/replica/recovery_point.h"
#include "broker/partition/replica/replica.h"

namespace barnabas::partition {

class LogStartMover {
 public:
  LogStartMover(Replica& replica, ProducerTracker& producers, RecoveryPoint& recovery_point,
                FetchWaiters& waiters)
      : replica_(replica),
        core_(replica.core()),
        producers_(producers),
        recovery_point_(recovery_point),
        waiters_(waiters) {}

  // Copies the log start offset of a leader's response. With a remote log, the start follows only
  // as far as that log is known to have the records (S87).
  void follow(Offset leader_start);
  // Whether a follower may discard its log, to start again at `leader_start`.
  bool may_restart(Offset leader_start);
  // Adopts a follower's higher log start offset, taken from a fetch that this leader has served.
  void adopt(Offset start);
  void check_retention(Outcome& outcome);
  // For a leader: deletes the records below `to`, in the remote log too.
  void trim(Offset to);
  // As Partition::delete_records(). After nullopt, call fail_due() at the deadline.
  std::optional<DeleteRecordsResult> delete_records(Offset to, Instant deadline, Executor& loop,
                                                    DeleteRecordsDone done);

  // The offset to checkpoint, if the log start can advance.
  std::optional<Offset> due() const;
  // Returns false if there was nothing to do.
  bool move(Offset to, Outcome& outcome);

  // After every step: completes DeleteRecords requests, and asks for a checkpoint if one is due.
  void after_step(Outcome& outcome);
  void fail_due(Instant now, Outcome& outcome);
  void tick(Instant now, Outcome& outcome);

 private:
  storage::Log& log() const { return replica_.log(); }
  void want(Offset start) { wanted_start_ = std::max(wanted_start_, start); }
  Offset wanted_start() const;
  void ask_for_start(Outcome& outcome);
  void answer_deletes(Outcome& outcome);
  Offset low_watermark() const;

  Replica& replica_;
  const PartitionCore& core_;
  ProducerTracker& producers_;
  RecoveryPoint& recovery_point_;
  FetchWaiters& waiters_;

  // The target log start offset, set by retention, DeleteRecords or the leader.
  Offset wanted_start_{0};
  Offset asked_start_{0};  // the highest start for which a checkpoint was requested
  ParkedDeletes deletes_;
};

}  // namespace barnabas::partition
