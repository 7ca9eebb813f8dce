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
#include "metadata/settings/broker_settings.h"

namespace barnabas::group {

struct Options {
  Duration initial_rebalance_delay = metadata::BrokerSettings().group_initial_rebalance_delay;
  int32_t min_session_timeout_ms =
      default_of<int32_t, metadata::BrokerSettings::group_min_session_timeout_row>();
  int32_t max_session_timeout_ms =
      default_of<int32_t, metadata::BrokerSettings::group_max_session_timeout_row>();
  size_t max_group_size = default_of<size_t, metadata::BrokerSettings::group_max_size_row>();
  size_t offset_metadata_max_bytes =
      default_of<size_t, metadata::BrokerSettings::offset_metadata_max_bytes_row>();
  std::chrono::milliseconds offsets_retention =
      default_of<std::chrono::milliseconds, metadata::BrokerSettings::offsets_retention_row>();
  Duration retention_check_interval = metadata::BrokerSettings().offsets_retention_check;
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
