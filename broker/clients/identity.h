// Connections with the same identity count as one client.

#pragma once

#include <compare>
#include <cstddef>
#include <string>
#include <string_view>

#include "common/utf8.h"

namespace barnabas::clients {

inline constexpr size_t kMaxClientTextBytes = 255;

// A text that a client chose, as it is kept.
inline std::string kept_text(std::string_view text) {
  return std::string(
      cut_utf8(readable_utf8(cut_utf8(text, kMaxClientTextBytes)), kMaxClientTextBytes));
}

// Each field is a kept_text().
struct Identity {
  std::string user = {};  // without "User:"
  std::string host = {};
  std::string client_id = {};
  std::string software = {};
  std::string software_version = {};
  friend auto operator<=>(const Identity&, const Identity&) = default;
};

}  // namespace barnabas::clients
