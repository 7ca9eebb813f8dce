// A broker without a controller session asks another broker whether it still leads, in a tagged
// field of a DurableReport (15000) without topics. The request's field is a proto::LeaderCheck, and
// the response's a proto::LeaderCheckAnswer.

#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "kafka/wire/unknown_tags.h"

namespace barnabas::kafka {

inline constexpr uint32_t kLeaderCheckTag = 15060;

inline std::optional<std::string_view> leader_check_bytes(const UnknownTags& tags) {
  if (tags.empty()) return std::nullopt;
  for (const UnknownTag& tag : tags.all()) {
    if (tag.tag == kLeaderCheckTag) return tag.bytes;
  }
  return std::nullopt;
}

}  // namespace barnabas::kafka
