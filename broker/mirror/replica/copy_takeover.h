// Ends the copy in a promoted partition (S59), and gives each mirrored replica the object for that.

#pragma once

#include "broker/partition/shell/locked_replica.h"

namespace barnabas::mirror {

class MirrorFeature final : public partition::PartitionFeature {
 public:
  partition::LeaderPlan plan_leadership(const partition::LogHistory& log,
                                        const metadata::PartitionImage& state) const override;
  void state_changed(partition::LockedReplica& parts, partition::Outcome& outcome) override
      REQUIRES(parts.mutex);
};

}  // namespace barnabas::mirror
