// A broker or log directory that runs, but is much worse than its peers. controller/health finds
// it. A demoted replica keeps fetching, leads only if no other replica can, and is in an ISR only
// while that ISR needs it.

#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/setting.h"

namespace barnabas::metadata {

// Numbered as proto::Sickness::Cause.
enum class SicknessCause : uint8_t { kSlowDisk, kFullDisk, kCutOff, kSlowLink, kFlapping };

// Stable: programs match it.
inline const char* name_of(SicknessCause cause) {
  switch (cause) {
    case SicknessCause::kSlowDisk:
      return "slow_disk";
    case SicknessCause::kFullDisk:
      return "full_disk";
    case SicknessCause::kCutOff:
      return "cut_off";
    case SicknessCause::kSlowLink:
      return "slow_link";
    case SicknessCause::kFlapping:
      return "flapping";
  }
  return "unknown";
}

struct Sickness {
  SicknessCause cause = SicknessCause::kSlowDisk;
  std::string evidence = {};
  bool demoted = false;                // false: it is only reported
  std::chrono::milliseconds proof{0};  // it ends after this much time in good health
  friend bool operator==(const Sickness&, const Sickness&) = default;
};

// One broker of two is no minority, so smaller clusters measure nothing.
inline constexpr size_t kMinBrokersForDemotion = 3;

// S100: whether an ISR with this many healthy members can do without its demoted ones.
inline bool can_spare_demoted(size_t healthy_members, size_t min_in_sync) {
  return healthy_members >= std::max<size_t>(min_in_sync, 2);
}

struct DemotionSettings {
  SETTING(bool, enabled, "broker.demotion.enable", kBool, "true",
          "Whether the controller demotes a broker or log directory that is slow, full, cut off or "
          "flapping. If false, it only reports them.",
          .change = KeyChange::kCluster);
};

}  // namespace barnabas::metadata
