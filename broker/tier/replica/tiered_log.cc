#include "broker/tier/replica/tiered_log.h"

#include <absl/strings/str_cat.h>

#include "broker/tier/replica/tiered_reads.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::tier {
namespace {

constexpr size_t kRepairReadBytes = size_t{1} << 20;

// Whether the log holds the same records as the tier, up to the tier's end.
bool continues_tier(const partition::LogHistory& log, const metadata::TierState& tier) {
  if (log.end < tier.end) return false;
  if (tier.last_epoch == kNoLeaderEpoch || log.local_start > tier.end) return true;
  if (log.local_start < tier.end) return log.epoch_before(tier.end) == tier.last_epoch;
  return log.end == tier.end || log.epoch_before(tier.end.next()) >= tier.last_epoch;
}

}  // namespace

std::shared_ptr<const partition::RemoteReader> TieredLog::reader() const {
  const Offset local_start = replica_.log().local_start();
  if (replica_.log_start() >= local_start) return nullptr;
  return std::make_shared<TieredReads>(loader_, replica_.context().id, tier_, local_start,
                                       replica_.core().leading());
}

absl::StatusOr<Buffer> TieredLog::read_copy(Offset from) const {
  if (from < tier_->start || from >= tier_->end) return absl::NotFoundError("not uploaded");
  ASSIGN_OR_RETURN(Reader::Records records,
                   Reader(loader_, replica_.context().id, *tier_)
                       .read(from, kRepairReadBytes, tier_->end, /*at_least_one=*/true));
  return std::move(records.batches);
}

void TieredLog::peer_starts_at(Offset start) {
  if (retention_.peer_starts_at(start)) service_.wanted(replica_.context().id);
}

absl::Status TieredLog::check_retention() {
  absl::Status status = retention_.apply_retention();
  service_.wanted(replica_.context().id);
  return status;
}

void TieredLog::raise_log_start(Offset to) {
  retention_.want_start(to);
  service_.wanted(replica_.context().id);
}

partition::LeaderPlan plan_tiered_leadership(const partition::LogHistory& log,
                                             const metadata::TierState& tier) {
  INJECTED_BUG("tier: a leader's log wins over the tier", return {});
  if (tier.awaits_import() || continues_tier(log, tier)) return {};
  reached("tier: a leader started again at the tiered end");
  return {partition::LeaderPlan::Action::kRestart, tier.end,
          absl::StrCat("leading from offset ", tier.end.value(),
                       ", where the tiered records end; this log held ", log.local_start.value(),
                       " to ", log.end.value(), " and does not continue them")};
}

partition::LeaderPlan TierFeature::plan_leadership(const partition::LogHistory& log,
                                                   const metadata::PartitionImage& state) const {
  return state.tier ? plan_tiered_leadership(log, *state.tier) : partition::LeaderPlan();
}

void TierFeature::state_changed(partition::LockedReplica& parts, partition::Outcome& outcome) {
  partition::Replica& replica = parts.replica;
  const metadata::Tier& tier = replica.core().state().tier;
  if (tier == (replica.remote() == nullptr ? metadata::Tier() : TieredLog::of(replica)->tier()))
    return;
  if (!tier) {
    replica.set_remote(nullptr);
  } else {
    if (replica.remote() == nullptr) {
      replica.set_remote(std::make_unique<TieredLog>(replica, parts.producers, loader_, service_));
    }
    TieredLog::of(replica)->set_tier(tier);
  }
  // Consumers may wait for deleted records, and a follower for the producers among them.
  parts.waiters.wake_consumers(outcome);
  outcome.follower_news = true;
}

}  // namespace barnabas::tier
