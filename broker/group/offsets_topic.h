// The internal topic that stores groups and their offsets.

#pragma once

#include <string_view>

#include "broker/coordinator/internal_topic.h"
#include "metadata/image.h"

namespace barnabas::group {

inline constexpr std::string_view kOffsetsTopic = "__consumer_offsets";

using OffsetsTopic = coordinator::InternalTopic;
using GroupPlace = coordinator::Place;

// Call with the image's reader lock held.
inline GroupPlace place_of(const metadata::Image& image, std::string_view group) {
  return coordinator::place_of(image, kOffsetsTopic, group);
}

}  // namespace barnabas::group
