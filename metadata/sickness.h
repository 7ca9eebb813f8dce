// The switch for the measures that the controller takes against a sick node.

#pragma once

#include "common/setting.h"

namespace barnabas::metadata {

struct DemotionSettings {
  SETTING(bool, enabled, "broker.demotion.enable", kBool, "true",
          "Whether the controller demotes a broker or log directory that is slow, full, cut off or "
          "flapping. If false, it only reports them.",
          .change = KeyChange::kCluster);
};

}  // namespace barnabas::metadata
