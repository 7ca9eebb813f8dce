// The tagged field that both describe APIs add for our own tools (kafka/extensions).

#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "broker/group/state/rebalance_reason.h"
#include "kafka/errors.h"
#include "kafka/extensions/last_rebalance.h"

namespace barnabas::api {

// `tags` borrows from `texts`.
template <class Answer>
void add_group_details(const Answer& answer, int32_t generation, std::deque<std::string>& texts,
                       kafka::UnknownTags& tags) {
  if (answer.error != kafka::ErrorCode::kNone) return;
  kafka::GroupDetails details{std::nullopt, generation, answer.offsets_expire_ms};
  if (const auto& last = answer.last_rebalance) {
    details.last_rebalance =
        kafka::LastRebalance{group::name_of(last->kind), last->text,
                             last->at.time_since_epoch().count(), last->generation, last->number};
  }
  tags.add({kafka::kLastRebalanceTag, texts.emplace_back(kafka::encode(details))});
}

}  // namespace barnabas::api
