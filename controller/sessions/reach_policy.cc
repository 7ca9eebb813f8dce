#include "controller/sessions/reach_policy.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/probe.h"

namespace barnabas::controller {
namespace {

bool reaches_more(size_t theirs, size_t own) {
  INJECTED_BUG("controller: hands over to a standby that is no better", return theirs >= own);
  return theirs > own;
}

}  // namespace

bool ReachPolicy::reported(ControllerId standby, const std::set<BrokerId>& theirs,
                           const std::set<BrokerId>& own, Instant now) {
  Standby& entry = standbys_[standby];
  if (!entry.is_current(now)) {
    entry.missing.clear();
    entry.better_since.reset();
  }
  entry.reported_at = now;
  entry.reached = theirs.size();
  std::erase_if(entry.missing, [&](const auto& broker) {
    return own.contains(broker.first) || !theirs.contains(broker.first);
  });
  for (const BrokerId broker : theirs) {
    if (!own.contains(broker)) entry.missing.try_emplace(broker, now);
  }
  if (!reaches_more(theirs.size(), own.size())) {
    entry.better_since.reset();
  } else if (!entry.better_since.has_value()) {
    entry.better_since = now;
  }
  if (!entry.is_candidate(now) || now - *entry.better_since < patience(now)) return false;
  // Waiting for the best standby saves a second hand-over.
  return std::ranges::none_of(standbys_, [&](const auto& other) {
    return other.second.is_candidate(now) && other.second.reached > entry.reached;
  });
}

void ReachPolicy::transfer_failed(ControllerId standby, Instant now) {
  standbys_[standby].failed_at = now;
}

void ReachPolicy::handed_over(int32_t earlier, Instant now) {
  relapses_ = std::clamp(earlier, 0, kMaxRelapses - 1) + 1;
  handed_over_at_ = now;
}

int32_t ReachPolicy::relapses(Instant now) const {
  if (relapses_ == 0) return 0;
  CHECK(now >= handed_over_at_);
  return static_cast<int32_t>(
      std::max<int64_t>(relapses_ - (now - handed_over_at_) / kForgetOneAfter, 0));
}

std::set<BrokerId> ReachPolicy::missing_for(Duration at_least, Instant now) const {
  std::set<BrokerId> out;
  for (const auto& [id, standby] : standbys_) {
    if (!standby.is_current(now)) continue;
    for (const auto& [broker, since] : standby.missing) {
      if (standby.reported_at - since >= at_least) out.insert(broker);
    }
  }
  return out;
}

}  // namespace barnabas::controller
