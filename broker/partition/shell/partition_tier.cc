// PartitionShell: the calls of tiered storage (broker/tier).

#include <absl/strings/str_cat.h>

#include "broker/partition/shell/partition_shell.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::partition {

// S44: the records in the store were committed, and may exist nowhere else.
bool PartitionShell::restart_at_tier(const metadata::PartitionImage& state, Outcome& outcome) {
  if (!state.tier || state.tier->awaits_import() || state.leader != context_.environment.self ||
      state.leader_epoch <= replica_.core().leader_epoch() || replica_.is_out_of_service() ||
      continues_tier(replica_.log(), *state.tier) ||
      planted("tier: a leader's log wins over the tier")) {
    return false;
  }
  reached("tier: a leader started again at the tiered end");
  LOG(WARNING) << context_ << ": leading from offset " << state.tier->end
               << ", where the tiered records end; this log held " << replica_.log().start()
               << " to " << replica_.log().end() << " and does not continue them";
  const absl::Status status = follower_.restart_log_at(state.tier->end, outcome);
  if (!status.ok()) {
    replica_.fence(absl::StrCat("starting at the tiered end: ", status.message()), outcome);
  }
  return status.ok();
}

TierWork PartitionShell::tier_work() {
  MutexLock lock(mutex_);
  TierWork work;
  if (replica_.is_out_of_service() || !replica_.tier()) return work;
  work.lacks_producers_below = producers_.lacks_batches_below();
  if (replica_.core().leading()) log_start_.tier().add_to(work);
  return work;
}

absl::StatusOr<TierFacts> PartitionShell::tier_facts(LeaderEpoch epoch, Offset from, Offset to) {
  MutexLock lock(mutex_);
  if (replica_.check_epoch(epoch) != kafka::ErrorCode::kNone) {
    return absl::AbortedError("this broker no longer leads");
  }
  // A trim drops the aborted transactions too. If it stays in the range, it keeps those after it.
  if (replica_.log().start() > std::max(from, replica_.tier()->start)) {
    return absl::AbortedError("the log was trimmed");
  }
  ASSIGN_OR_RETURN(const storage::AbortedLookup aborted, producers_.aborted(from, to));
  if (producers_.last_stable() < to && !planted("tier: uploads open transactions") &&
      !planted("tier: uploads uncommitted records")) {
    return absl::DataLossError("damage hides the outcome of a transaction");
  }
  const ProducerState& state = producers_.state();
  return TierFacts{aborted.all(), state.size() > 0 ? state.snapshot() : std::string()};
}

absl::Status PartitionShell::inherit_producers(Offset below, std::string_view snapshot) {
  Step step(*this);
  if (replica_.is_out_of_service() || producers_.lacks_batches_below() != below) {
    return absl::OkStatus();
  }
  absl::Status status = producers_.inherit(snapshot);
  step.outcome.dirty = step.outcome.follower_news = true;
  settle(step.outcome);
  return status;
}

void PartitionShell::wake_consumers() {
  Step step(*this);
  waiters_.wake_consumers(step.outcome);
}

std::optional<TieredReads> PartitionShell::tiered_reads() const {
  MutexLock lock(mutex_);
  return TieredReads::of(replica_);
}

}  // namespace barnabas::partition
