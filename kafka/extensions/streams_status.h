// Why a streams group is NotReady, as a tagged field of a group in the response to
// StreamsGroupDescribe. The field is plain text. A broker sends it only if the request asks for the
// last rebalance (last_rebalance.h).

#pragma once

#include <string_view>

#include "kafka/wire/unknown_tags.h"

namespace barnabas::kafka {

inline constexpr uint32_t kNotReadyReasonTag = 15001;

// Empty if the field is absent.
inline std::string_view not_ready_reason(const UnknownTags& tags) {
  for (const UnknownTag& field : tags.all()) {
    if (field.tag == kNotReadyReasonTag) return field.bytes;
  }
  return {};
}

}  // namespace barnabas::kafka
