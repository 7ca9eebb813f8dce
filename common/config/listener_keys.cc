#include "common/config/listener_keys.h"

#include <absl/strings/ascii.h>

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

}  // namespace barnabas
