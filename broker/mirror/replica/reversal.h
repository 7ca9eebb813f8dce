// When a mirror is reversed, the old source drops the records that its copy never got. Pure.

#pragma once

#include <string>

#include "broker/partition/core/leader_plan.h"
#include "metadata/values/mirror_state.h"

namespace barnabas::mirror {

struct Reversal {
  bool cuts = false;       // the log must be cut at MirrorState::kept_end
  std::string conflict{};  // it must stay as it is
};

Reversal reversal_of(const partition::LogHistory& log, const metadata::MirrorState& mirror);
partition::LeaderPlan plan_mirrored_leadership(const partition::LogHistory& log,
                                               const metadata::MirrorState& mirror);

}  // namespace barnabas::mirror
