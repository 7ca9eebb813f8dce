// The settings of the share coordinator and of __share_group_state. metadata/group_settings.h has
// those of share groups.

#pragma once

#include <chrono>
#include <cstdint>

#include "common/config/config_reader.h"

namespace barnabas::broker {

struct ShareSettings {
  int32_t log_partitions = 50;
  int32_t log_replication = 3;
  int32_t log_min_isr = 2;
  int64_t log_segment_bytes = 104'857'600;
  bool skip_bad_records = false;
  std::chrono::milliseconds write_timeout = std::chrono::seconds(5);
  int32_t max_stored = 100'000;  // share partitions in one partition of __share_group_state
  int32_t max_led = 100'000;     // share partitions in use on one leader
  friend bool operator==(const ShareSettings&, const ShareSettings&) = default;
};

ShareSettings read_share_settings(ConfigReader& reader);

}  // namespace barnabas::broker
