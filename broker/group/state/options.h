// The group coordinator's settings, with Kafka's defaults. The comments name the broker's
// configuration keys.

#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>

#include "broker/group/assignment/catalog.h"
#include "common/clock.h"
#include "common/limits/memory_budget.h"

namespace barnabas::group {

struct Options {
  Duration initial_rebalance_delay{std::chrono::seconds(3)};    // group.initial.rebalance.delay.ms
  int32_t min_session_timeout_ms = 6'000;                       // group.min.session.timeout.ms
  int32_t max_session_timeout_ms = 1'800'000;                   // group.max.session.timeout.ms
  size_t max_group_size = std::numeric_limits<int32_t>::max();  // group.max.size
  size_t offset_metadata_max_bytes = 4'096;                     // offset.metadata.max.bytes
  std::chrono::milliseconds offsets_retention{std::chrono::hours(24 * 7)};  // ...retention.minutes
  Duration retention_check_interval{
      std::chrono::minutes(10)};  // offsets.retention.check.interval.ms
  // The offsets topic's max.message.bytes, less the batch header. A request whose records do not
  // fit is rejected before the append, so that one large group cannot fail the whole shard.
  size_t max_append_bytes = 1'000'000;
  // A new member cannot send heartbeats until it has its JoinGroup response. Its join is abandoned
  // after this long.
  Duration new_member_join_timeout{std::chrono::minutes(5)};
  // Set by the Coordinator. A shard that serves only classic groups needs none.
  std::shared_ptr<const Catalog> catalog{};
  std::shared_ptr<const MemoryBudget> memory{};  // null: groups are not charged
};

}  // namespace barnabas::group
