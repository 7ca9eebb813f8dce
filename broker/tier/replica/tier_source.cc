#include "broker/tier/replica/tier_source.h"

#include <algorithm>

#include "broker/partition/shell/locked_replica.h"
#include "broker/tier/replica/tiered_log.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::tier {
namespace {

bool is_in_epoch(const partition::Replica& replica, LeaderEpoch epoch) {
  return !replica.is_out_of_service() && replica.core().leader_epoch() == epoch;
}

bool has_undecided_transaction(const partition::Replica& replica,
                               const partition::ProducerTracker& producers, Offset below) {
  INJECTED_BUG("tier: uploads open transactions", return false);
  INJECTED_BUG("tier: uploads uncommitted records", return false);
  // A follower that was away may not know the high watermark.
  const bool leads = replica.core().leading();
  return (leads ? producers.last_stable() : producers.last_stable(replica.log().end())) < below;
}

}  // namespace

TierWork TierSource::work() const {
  partition::LockedReplica& parts = replica_->locked();
  MutexLock lock(parts.mutex);
  TierWork work;
  if (parts.replica.is_out_of_service()) return work;
  work.local_start = parts.replica.log().local_start();
  work.local_end = parts.replica.log().end();
  work.last_epoch = parts.replica.log().last_epoch();
  const TieredLog* const tiered = TieredLog::of(parts.replica);
  if (tiered == nullptr) return work;
  work.is_store_ahead = tiered->is_store_ahead();
  work.lacks_producers_below = parts.producers.lacks_batches_below();
  tiered->retention().add_to(work);
  return work;
}

absl::StatusOr<Buffer> TierSource::read(Offset from, size_t max_bytes, Offset below) const {
  return replica_->read_log(from, max_bytes, below);
}

absl::StatusOr<TierFacts> TierSource::facts(LeaderEpoch epoch, Offset from, Offset to) const {
  partition::LockedReplica& parts = replica_->locked();
  MutexLock lock(parts.mutex);
  const partition::RemoteLog* const remote = parts.replica.remote();
  if (!is_in_epoch(parts.replica, epoch) || remote == nullptr) {
    return absl::AbortedError("the leader has changed");
  }
  // A trim drops the aborted transactions too. If it stays in the range, it keeps those after it.
  if (parts.replica.log().local_start() > std::max(from, remote->range().start)) {
    return absl::AbortedError("the log was trimmed");
  }
  ASSIGN_OR_RETURN(const storage::AbortedLookup aborted, parts.producers.aborted(from, to));
  if (has_undecided_transaction(parts.replica, parts.producers, to)) {
    return absl::DataLossError("damage hides the outcome of a transaction");
  }
  const partition::ProducerState& state = parts.producers.state();
  return TierFacts{aborted.all(), state.size() > 0 ? state.snapshot() : std::string()};
}

absl::StatusOr<std::map<Offset, LeaderEpoch>> TierSource::epochs(LeaderEpoch epoch, Offset from,
                                                                 Offset to) const {
  partition::LockedReplica& parts = replica_->locked();
  MutexLock lock(parts.mutex);
  if (!is_in_epoch(parts.replica, epoch)) {
    return absl::AbortedError("the leader has changed");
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

Offset TierSource::shared_end(const Manifest& manifest) const {
  partition::LockedReplica& parts = replica_->locked();
  MutexLock lock(parts.mutex);
  if (parts.replica.is_out_of_service()) return kNoOffset;
  const storage::Log& log = parts.replica.log();
  Offset shared = parts.replica.core().has_agreed() ? parts.replica.committed_end() : Offset{0};
  // Equal epochs of the record below an offset mean equal logs below it.
  for (const Manifest::Epoch& listed : manifest.epochs()) {
    const LeaderEpoch epoch{listed.epoch()};
    const Offset end =
        std::min(log.epoch_end(epoch).end, tier::epoch_end(manifest, epoch, end_of(manifest)).end);
    if (end > Offset{listed.start()} && log.epoch_before(end) == epoch) {
      shared = std::max(shared, end);
    }
  }
  return parts.producers.last_stable(shared);
}

void TierSource::confirm(LeaderEpoch epoch, Offset end) const {
  partition::LockedReplica& parts = replica_->locked();
  partition::ReplicaStep step(parts);
  TieredLog* const tiered = TieredLog::of(parts.replica);
  if (!is_in_epoch(parts.replica, epoch) || tiered == nullptr) return;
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
