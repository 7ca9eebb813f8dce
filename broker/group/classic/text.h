// Texts that clients send and that are kept or shown.

#pragma once

#include <cstddef>

namespace barnabas::group {

// What is shown of a client's own words.
inline constexpr size_t kReasonShown = 255;

}  // namespace barnabas::group
