// Limits on text that clients send and the coordinator keeps or shows.

#pragma once

#include <cstddef>

namespace barnabas::group {

// The most bytes of a client's reason or id that are shown.
inline constexpr size_t kMaxShownTextBytes = 255;

}  // namespace barnabas::group
