// Gives each replica of a tiered partition its RemoteLog.

#pragma once

#include <memory>

#include "broker/partition/shell/locked_replica.h"
#include "broker/tier/read/loader.h"
#include "broker/tier/replica/tier_retention.h"

namespace barnabas::tier {

class TieredLog final : public partition::RemoteLog {
 public:
  // `service` is told when the replica has work for TierSource::work().
  TieredLog(const partition::Replica& replica, const partition::ProducerTracker& producers,
            Loader& loader, partition::LogStarts& service)
      : replica_(replica),
        loader_(loader),
        service_(service),
        retention_(replica, producers, loader) {}
  // No other feature has a RemoteLog.
  static TieredLog* of(const partition::Replica& replica) {
    return static_cast<TieredLog*>(replica.remote());
  }

  const metadata::Tier& tier() const { return tier_; }
  void set_tier(metadata::Tier tier) { tier_ = std::move(tier); }
  void set_store_ahead(bool is_ahead) { is_store_ahead_ = is_ahead; }
  const TierRetention& retention() const { return retention_; }
  TierRetention& retention() { return retention_; }

  partition::RemoteRange range() const override {
    return {tier_->start, tier_->end, tier_->last_epoch};
  }
  std::shared_ptr<const partition::RemoteReader> reader() const override;
  absl::StatusOr<Buffer> read_copy(Offset from) const override;
  void role_changed() override { retention_.reset(); }
  void log_restarted() override { service_.wanted(replica_.context().id); }
  bool is_store_ahead() const override { return is_store_ahead_; }
  void peer_starts_at(Offset start) override;
  Offset allowed_local_start() const override { return retention_.local_start(); }
  absl::Status check_retention() override;
  void raise_log_start(Offset to) override;

 private:
  const partition::Replica& replica_;
  Loader& loader_;
  partition::LogStarts& service_;
  TierRetention retention_;
  metadata::Tier tier_;
  bool is_store_ahead_ = false;
};

// S44: the records in the store were committed, and may exist nowhere else. A log that does not
// continue them restarts at their end.
partition::LeaderPlan plan_tiered_leadership(const partition::LogHistory& log,
                                             const metadata::TierState& tier);

class TierFeature final : public partition::PartitionFeature {
 public:
  TierFeature(Loader& loader, partition::LogStarts& service) : loader_(loader), service_(service) {}

  partition::LeaderPlan plan_leadership(const partition::LogHistory& log,
                                        const metadata::PartitionImage& state) const override;
  void state_changed(partition::LockedReplica& parts, partition::Outcome& outcome) override
      REQUIRES(parts.mutex);

 private:
  Loader& loader_;
  partition::LogStarts& service_;
};

}  // namespace barnabas::tier
