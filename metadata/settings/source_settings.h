// Translates the topic settings that a mirror's source describes into this cluster's (S61). Older
// Kafka versions have other keys, and Redpanda has values that Kafka lacks.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"

namespace barnabas::metadata {

struct TranslatedSettings {
  ConfigMap values;               // only mirrored_keys(), each with a valid, normalized value
  std::set<std::string> changed;  // the keys whose value is not the one that the source describes
};

// The keys to ask the source for: mirrored_keys(), and those that are translated into them.
std::vector<std::string_view> source_keys();

// `described` has one topic's effective settings; other keys than source_keys() are ignored. An
// error names the key and the value that have no equivalent here.
absl::StatusOr<TranslatedSettings> translate_source_settings(const ConfigMap& described);

// How long the source keeps the topic's tombstones. INT64_MAX: for ever, or it does not say.
int64_t source_tombstone_ms(const ConfigMap& described);

}  // namespace barnabas::metadata
