#include "common/config/listener_keys.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_split.h>

namespace barnabas {
namespace {

constexpr std::string_view kListenerKeyPrefix = "listener.name.";

}  // namespace

std::string listener_prefix(std::string_view listener) {
  return std::string(kListenerKeyPrefix) + absl::AsciiStrToLower(std::string(listener)) + ".";
}

std::string listener_key(const ConfigReader& reader, std::string_view listener,
                         std::string_view key) {
  const std::string prefixed = listener_prefix(listener).append(key);
  return reader.has(prefixed) ? prefixed : std::string(key);
}

std::string_view without_listener_prefix(std::string_view key) {
  if (!key.starts_with(kListenerKeyPrefix)) return key;
  const size_t dot = key.find('.', kListenerKeyPrefix.size());
  return dot == std::string_view::npos ? key : key.substr(dot + 1);
}

std::vector<ProtocolMapping> parse_protocol_map(std::string_view map) {
  std::vector<ProtocolMapping> out;
  for (const absl::string_view entry :
       absl::StrSplit(std::string(map), ',', absl::SkipWhitespace())) {
    ProtocolMapping& mapping = out.emplace_back();
    mapping.text = std::string(absl::StripAsciiWhitespace(entry));
    const size_t colon = mapping.text.find(':');
    if (colon == std::string::npos) continue;
    mapping.listener = std::string(absl::StripAsciiWhitespace(mapping.text.substr(0, colon)));
    mapping.protocol = std::string(absl::StripAsciiWhitespace(mapping.text.substr(colon + 1)));
    mapping.text = mapping.listener + ":" + mapping.protocol;
    mapping.well_formed = colon > 0 && !absl::StrContains(mapping.protocol, ':');
  }
  return out;
}

std::string listener_protocol(std::string_view map, const std::string& listener) {
  std::string protocol = listener;
  for (const ProtocolMapping& mapping : parse_protocol_map(map)) {
    if (absl::EqualsIgnoreCase(mapping.listener, listener)) protocol = mapping.protocol;
  }
  return protocol;
}

}  // namespace barnabas
