// Limits on text that clients send and the coordinator keeps or shows.

#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "common/utf8.h"

namespace barnabas::group {

// The most bytes of a client's reason or id that are shown.
inline constexpr size_t kMaxShownTextBytes = 255;

// An id that a client chose, shortened for messages.
inline std::string shown_id(std::string_view id) {
  return readable_utf8(cut_utf8(id, kMaxShownTextBytes));
}

}  // namespace barnabas::group
