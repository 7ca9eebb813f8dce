#include "broker/config/share_settings.h"

#include <string_view>

namespace barnabas::broker {

ShareSettings read_share_settings(ConfigReader& reader) {
  constexpr int32_t kMaxLogPartitions = 10'000;  // the controller creates no more at once
  ShareSettings out;
  reader.read_number("share.coordinator.state.topic.num.partitions", out.log_partitions, 1,
                     kMaxLogPartitions);
  reader.read_number("share.coordinator.state.topic.replication.factor", out.log_replication, 1,
                     INT16_MAX);
  reader.read_number("share.coordinator.state.topic.min.isr", out.log_min_isr, 1, INT16_MAX);
  reader.read_number("share.coordinator.state.topic.segment.bytes", out.log_segment_bytes, 1 << 20,
                     INT32_MAX);
  reader.read_ms("share.coordinator.write.timeout.ms", out.write_timeout, 1, INT32_MAX);
  reader.read_number("share.coordinator.max.states.per.partition", out.max_stored, 1, INT32_MAX);
  reader.read_number("share.fetch.max.share.partitions", out.max_led, 1, INT32_MAX);
  return out;
}

}  // namespace barnabas::broker
