// The client properties that configure a schema registry's client, by Confluent's names.

#pragma once

#include <string_view>

namespace barnabas::client {

inline constexpr std::string_view kRegistryKeyPrefix = "schema.registry.";

inline bool is_registry_key(std::string_view key) {
  return key.starts_with(kRegistryKeyPrefix) || key.starts_with("basic.auth.") ||
         key.starts_with("bearer.auth.");
}

// The secrets among them that is_secret() does not recognize by name.
inline bool is_registry_secret(std::string_view key, std::string_view value) {
  return key.ends_with("basic.auth.user.info") ||
         (key == "schema.registry.url" && value.find('@') != std::string_view::npos);
}

}  // namespace barnabas::client
