// A broker's settings for tiered storage.

#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/clock.h"
#include "common/config/config_reader.h"
#include "metadata/settings/broker_settings.h"

namespace barnabas::broker {

struct TierSettings : metadata::RemoteStorageSettings {
  std::optional<bool> path_style;  // nullopt: by the endpoint and the bucket

  // No setting changes these named limits. The simulator lowers them.
  size_t object_bytes = size_t{32} << 20;  // each copier thread holds one object in memory
  size_t block_bytes = size_t{4} << 20;    // the unit of reads and checksums
  // A PUT that has failed may take effect this much later.
  Duration late_put_limit = std::chrono::minutes(10);
  Duration sweep_interval{std::chrono::hours(6)};  // of a partition that does not change
  // Between two listings of a partition's objects. It grows with the broker's replicas.
  Duration audit_interval{std::chrono::seconds(30)};
  // A store that is full for this long gets the space of the trash. It exceeds the delay between a
  // purge and the deletion of the objects, which is a minute at most.
  Duration full_limit{std::chrono::minutes(2)};

  bool enabled() const { return !url.empty(); }
  friend bool operator==(const TierSettings&, const TierSettings&) = default;
};

TierSettings read_tier_settings(ConfigReader& reader);

}  // namespace barnabas::broker
