// Tells the fetchers of one follower apart, so that the leader keeps a fetch session for each. It
// is a tagged field of one byte in a full Fetch (1) request. The first fetcher, 0, sends none.

#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "kafka/wire/unknown_tags.h"

namespace barnabas::kafka {

inline constexpr uint32_t kFetcherNumberTag = 15001;

inline void set_fetcher_number(UnknownTags& request, uint8_t number) {
  // A tag borrows its bytes.
  static constexpr auto kBytes = [] {
    std::array<char, 256> bytes{};
    for (size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(i);
    return bytes;
  }();
  if (number != 0) request.add({kFetcherNumberTag, std::string_view(&kBytes[number], 1)});
}

inline uint8_t fetcher_number(const UnknownTags& request) {
  for (const UnknownTag& one : request.all()) {
    if (one.tag == kFetcherNumberTag && one.bytes.size() == 1) {
      return static_cast<uint8_t>(one.bytes[0]);
    }
  }
  return 0;
}

}  // namespace barnabas::kafka
