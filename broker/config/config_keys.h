// The keys of a broker's properties file, and what becomes of each.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace barnabas::broker {

enum class KeyKind {
  kUnknown,
  kEffective,     // read by parse_config
  kTopicDefault,  // a default for topics, see metadata/default_layers.h
  kNotNeeded,     // tunes the JVM broker or ZooKeeper
  kWarned,        // a controller's key, or one of common/config/unsupported_keys.h
  kNotHere,       // security and the like: to ignore it would be to lie
};

KeyKind kind_of(std::string_view key);
// All that can be written, for the nearest match of a misspelt one.
std::vector<std::string> all_key_names();

}  // namespace barnabas::broker
