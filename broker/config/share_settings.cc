#include "broker/config/share_settings.h"

#include <string_view>

namespace barnabas::broker {

ShareSettings read_share_settings(ConfigReader& reader) {
  constexpr int32_t kMaxLogPartitions = 10'000;  // the controller creates no more at once
  const auto count = [&](std::string_view key, int32_t& value, int32_t max = INT32_MAX) {
    value = static_cast<int32_t>(reader.number(key, value, 1, max));
  };
  ShareSettings out;
  count("share.coordinator.state.topic.num.partitions", out.log_partitions, kMaxLogPartitions);
  count("share.coordinator.state.topic.replication.factor", out.log_replication, INT16_MAX);
  count("share.coordinator.state.topic.min.isr", out.log_min_isr, INT16_MAX);
  out.log_segment_bytes = reader.number("share.coordinator.state.topic.segment.bytes",
                                        out.log_segment_bytes, 1 << 20, INT32_MAX);
  out.write_timeout = std::chrono::milliseconds(
      reader.number("share.coordinator.write.timeout.ms", out.write_timeout.count(), 1, INT32_MAX));
  count("share.coordinator.max.states.per.partition", out.max_stored);
  count("share.fetch.max.share.partitions", out.max_led);
  return out;
}

}  // namespace barnabas::broker
