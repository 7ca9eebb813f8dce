// Classifies the keys of a broker's properties file.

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
  kNotHere,       // refused: unsupported, and unsafe to ignore (such as security keys)
};

KeyKind kind_of(std::string_view key);
// The known keys, for suggesting the nearest match to a misspelt one.
std::vector<std::string> all_key_names();

}  // namespace barnabas::broker
