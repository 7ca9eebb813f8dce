// The tagged field that both describe APIs add for our own tools (kafka/extensions).

#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/group/state/rebalance_reason.h"
#include "kafka/extensions/last_rebalance.h"

namespace barnabas::api {

inline std::string encode_group_details(const std::optional<group::RebalanceReason>& last,
                                        int32_t generation, int64_t offsets_expire_ms) {
  kafka::GroupDetails details{std::nullopt, generation, offsets_expire_ms};
  if (last.has_value()) {
    details.last_rebalance =
        kafka::LastRebalance{group::name_of(last->kind), last->text,
                             last->at.time_since_epoch().count(), last->generation, last->number};
  }
  return kafka::encode(details);
}

}  // namespace barnabas::api
