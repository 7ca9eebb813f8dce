// The parts of one replica, and the lock around them. A step takes the lock, calls the part that
// owns the state, unlocks, and then runs the effects (outcome.h):
//
//   produce()   validate (no lock) | lock: check, append, step | unlock: flush, wake, respond
//   flushed()                      | lock: complete, step      | unlock: respond, wake, notify
//
// A part uses only those listed before it, and never the lock:
//
//   Replica          the log, the replication core, topic settings, fencing
//   FlushProgress    unflushed bytes and flush rounds
//   RecoveryPoint    the checkpointed recovery point
//   ProducerTracker  the state of producers and transactions, and its snapshots
//   FetchWaiters     fetch requests that wait for records
//   LeaderAppender   Produce, markers, and the requests that wait for acks=all
//   LogStartMover    retention and DeleteRecords
//   FollowerSync     replication from the leader
//   Activity         whether the replica needs its ticks
//
// PartitionShell serves clients and replication with them. Each feature has one class that does the
// same for its own few operations, such as TierSource, MirrorTarget and RepairTarget.

#pragma once

#include <map>
#include <memory>
#include <optional>

#include "broker/partition/core/leader_plan.h"
#include "broker/partition/replica/activity.h"
#include "broker/partition/replica/fetch_waiters.h"
#include "broker/partition/replica/flush_progress.h"
#include "broker/partition/replica/log_start_mover.h"
#include "broker/partition/replica/outcome.h"
#include "broker/partition/replica/producer_tracker.h"
#include "broker/partition/replica/recovery_point.h"
#include "broker/partition/replica/replica.h"
#include "broker/partition/shell/follower_sync.h"
#include "broker/partition/shell/leader_appender.h"
#include "broker/replication/follower.h"
#include "common/mutex.h"

namespace barnabas::partition {

struct LockedReplica {
  // `owner` and `as_follower` are the object that holds this one.
  LockedReplica(Partition& owner, replication::Follower& as_follower, PartitionContext identity,
                std::unique_ptr<storage::Log> log, Offset high_watermark,
                std::optional<Lineage> lineage, metadata::TopicSettings settings);

  // As Partition::update().
  void update(const metadata::PartitionImage& state, BrokerEpoch own_epoch,
              const std::map<BrokerId, BrokerEpoch>& epochs, Outcome& outcome) REQUIRES(mutex);
  // Ends each step. Fences the replica if an invariant is broken (S13), and then applies the step's
  // effects to the log, the parked requests and the waiters.
  void after_step(Outcome& outcome) REQUIRES(mutex);
  // For a step that changes no replication state, and needs after_step() only in this case.
  bool has_broken_invariant() const REQUIRES(mutex);
  // nullptr: all have held, or the replica is out of service already.
  const char* check_invariants() REQUIRES(mutex);
  // After unlocking.
  void carry_out(Outcome outcome) EXCLUDES(mutex);
  // Does the part of a pending Takeover that waits for no write.
  void take_over(Outcome& outcome) REQUIRES(mutex);
  // Lets the producer state catch up with damaged batches that have been repaired.
  void read_repaired(Outcome& outcome) REQUIRES(mutex);
  bool has_upkeep_work() const REQUIRES(mutex);

  const PartitionContext context;
  Traffic traffic;

  mutable Mutex mutex;
  Replica replica GUARDED_BY(mutex);
  FlushProgress flush GUARDED_BY(mutex);
  RecoveryPoint recovery_point GUARDED_BY(mutex);
  ProducerTracker producers GUARDED_BY(mutex);
  FetchWaiters waiters GUARDED_BY(mutex);
  LeaderAppender appender GUARDED_BY(mutex);
  LogStartMover log_start GUARDED_BY(mutex);
  FollowerSync follower GUARDED_BY(mutex);
  Activity activity GUARDED_BY(mutex);

 private:
  // Carries out the features' plans. True: the log was restarted.
  bool prepare_to_lead(const metadata::PartitionImage& state, Outcome& outcome) REQUIRES(mutex);
  void set_deadline_timer(Executor& loop, Instant at);

  Partition& owner_;
  replication::Follower& as_follower_;
};

// Holds the lock for its scope. Then it unlocks and carries out the outcome.
class BARNABAS_THREAD_ANNOTATION(scoped_lockable) ReplicaStep {
 public:
  explicit ReplicaStep(LockedReplica& parts) ACQUIRE(parts.mutex) : parts_(parts) {
    parts.mutex.lock();
  }
  ~ReplicaStep() RELEASE() {
    parts_.mutex.unlock();
    parts_.carry_out(std::move(outcome));
  }
  ReplicaStep(const ReplicaStep&) = delete;

  Outcome outcome;

 private:
  LockedReplica& parts_;
};

// A feature that changes how some partitions behave. One object serves all of a broker's replicas.
class PartitionFeature {
 public:
  // Before `state` makes a replica with that log the leader. Pure.
  virtual LeaderPlan plan_leadership(const LogHistory& log,
                                     const metadata::PartitionImage& state) const = 0;
  // After the replica has applied a committed state. Gives it a RemoteLog or a Takeover, or takes
  // one away.
  virtual void state_changed(LockedReplica& parts, Outcome& outcome) REQUIRES(parts.mutex) = 0;

 protected:
  ~PartitionFeature() = default;
};

// Calls `use` with the history of `log`, which is valid during the call.
template <class Use>
auto with_history(const storage::Log& log, Use use) {
  const auto epoch_before = [&](Offset offset) { return log.epoch_before(offset); };
  const auto has_epoch = [&](LeaderEpoch epoch) { return log.epoch_end(epoch).epoch == epoch; };
  return use(LogHistory{log.local_start(), log.end(), epoch_before, has_epoch});
}

}  // namespace barnabas::partition
