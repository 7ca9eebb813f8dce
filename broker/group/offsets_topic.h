// The internal topic that stores groups and their offsets.

#pragma once

#include <string_view>

#include "broker/coordinator/internal_topic.h"

namespace barnabas::group {

inline constexpr std::string_view kOffsetsTopic = "__consumer_offsets";

using OffsetsTopic = coordinator::InternalTopic;

}  // namespace barnabas::group
