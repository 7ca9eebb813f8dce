// Small text helpers of this folder.

#pragma once

#include <absl/status/status.h>
#include <absl/strings/string_view.h>

#include <string>
#include <string_view>
#include <vector>

#include "common/escape.h"
#include "common/utf8.h"

namespace barnabas::sasl {

inline absl::string_view as_absl(std::string_view text) { return {text.data(), text.size()}; }

inline std::vector<std::string_view> split_at(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (size_t end; (end = text.find(separator)) != text.npos; text.remove_prefix(end + 1)) {
    parts.push_back(text.substr(0, end));
  }
  parts.push_back(text);
  return parts;
}

// Text from a peer, shortened and escaped for a message.
inline std::string quote_peer_text(std::string_view text) {
  return "\"" + escape_text(cut_utf8(text, 128)) + "\"";
}

}  // namespace barnabas::sasl
