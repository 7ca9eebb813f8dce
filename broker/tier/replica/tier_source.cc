#include "broker/tier/replica/tier_source.h"

#include "broker/partition/shell/locked_replica.h"
#include "broker/tier/replica/tiered_log.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::tier {
namespace {

bool has_undecided_transaction(partition::ProducerTracker& producers, Offset below) {
  INJECTED_BUG("tier: uploads open transactions", return false);
  INJECTED_BUG("tier: uploads uncommitted records", return false);
  return producers.last_stable() < below;
}

}  // namespace

TierWork TierSource::work() const {
  partition::LockedReplica& parts = replica_->locked();
  MutexLock lock(parts.mutex);
  TierWork work;
  if (parts.replica.is_out_of_service()) return work;
  work.local_start = parts.replica.log().local_start();
  work.last_epoch = parts.replica.log().last_epoch();
  const TieredLog* const tiered = TieredLog::of(parts.replica);
  if (tiered == nullptr) return work;
  work.is_store_ahead = tiered->is_store_ahead();
  work.lacks_producers_below = parts.producers.lacks_batches_below();
  if (parts.replica.core().leading()) tiered->retention().add_to(work);
  return work;
}

absl::StatusOr<Buffer> TierSource::read(Offset from, size_t max_bytes, Offset below) const {
  return replica_->read_log(from, max_bytes, below);
}

absl::StatusOr<TierFacts> TierSource::facts(LeaderEpoch epoch, Offset from, Offset to) const {
  partition::LockedReplica& parts = replica_->locked();
  MutexLock lock(parts.mutex);
  const partition::RemoteLog* const remote = parts.replica.remote();
  if (parts.replica.check_epoch(epoch) != kafka::ErrorCode::kNone || remote == nullptr) {
    return absl::AbortedError("this broker no longer leads");
  }
  // A trim drops the aborted transactions too. If it stays in the range, it keeps those after it.
  if (parts.replica.log().local_start() > std::max(from, remote->range().start)) {
    return absl::AbortedError("the log was trimmed");
  }
  ASSIGN_OR_RETURN(const storage::AbortedLookup aborted, parts.producers.aborted(from, to));
  if (has_undecided_transaction(parts.producers, to)) {
    return absl::DataLossError("damage hides the outcome of a transaction");
  }
  const partition::ProducerState& state = parts.producers.state();
  return TierFacts{aborted.all(), state.size() > 0 ? state.snapshot() : std::string()};
}

absl::StatusOr<std::map<Offset, LeaderEpoch>> TierSource::epochs(LeaderEpoch epoch, Offset from,
                                                                 Offset to) const {
  partition::LockedReplica& parts = replica_->locked();
  MutexLock lock(parts.mutex);
  if (parts.replica.check_epoch(epoch) != kafka::ErrorCode::kNone) {
    return absl::AbortedError("this broker no longer leads");
  }
  const storage::Log& log = parts.replica.log();
  if (from < to && log.local_start() > from) return absl::AbortedError("the log was trimmed");
  std::map<Offset, LeaderEpoch> out;
  while (from < to) {
    const LeaderEpoch found = out[from] = log.epoch_before(from.next());
    const Offset end = log.epoch_end(found).end;
    if (end <= from) return absl::DataLossError("the local log lacks a leader epoch");
    from = end;
  }
  return out;
}

void TierSource::confirm(LeaderEpoch epoch, Offset end) const {
  partition::LockedReplica& parts = replica_->locked();
  partition::ReplicaStep step(parts);
  TieredLog* const tiered = TieredLog::of(parts.replica);
  if (parts.replica.check_epoch(epoch) != kafka::ErrorCode::kNone || tiered == nullptr) return;
  tiered->retention().confirm(end);
  parts.after_step(step.outcome);
}

absl::Status TierSource::inherit_producers(Offset below, std::string_view snapshot) const {
  partition::LockedReplica& parts = replica_->locked();
  partition::ReplicaStep step(parts);
  if (parts.replica.is_out_of_service() || parts.producers.lacks_batches_below() != below) {
    return absl::OkStatus();
  }
  absl::Status status = parts.producers.inherit(snapshot);
  step.outcome.dirty = step.outcome.follower_news = true;
  parts.after_step(step.outcome);
  return status;
}

void TierSource::set_store_ahead(bool is_ahead) const {
  INJECTED_BUG("tier: a leader writes behind a newer store", is_ahead = false);
  partition::LockedReplica& parts = replica_->locked();
  MutexLock lock(parts.mutex);
  if (TieredLog* const tiered = TieredLog::of(parts.replica)) tiered->set_store_ahead(is_ahead);
}

void TierSource::wake_consumers() const {
  partition::LockedReplica& parts = replica_->locked();
  partition::ReplicaStep step(parts);
  parts.waiters.wake_consumers(step.outcome);
}

}  // namespace barnabas::tier
