// The keys of a broker's file that can also be set while it runs, and are no topic or group
// defaults (docs/internals/notes/controller.md#settings). A value for one broker overrides one for
// all, which overrides the file.
//
// The other keys that Apache Kafka can change are accepted here without effect, and brokers report
// them. Security settings and limits that would have no effect are refused instead.

#pragma once

#include <absl/status/status.h>

#include <string>
#include <string_view>

#include "metadata/settings/config_keys.h"

namespace barnabas::metadata {

inline constexpr size_t kMaxRuntimeValueBytes = size_t{64} << 10;
// Keys with a listener's prefix, for one broker or for the cluster.
inline constexpr size_t kMaxListenerKeys = 256;

// Null if `name` is no such key. A key store's or trust store's key needs its listener's prefix,
// which the result's name lacks. Without `has_effect`, its documentation is the reason.
const ConfigKey* find_runtime_key(std::string_view name);
// The checks beyond the key's type and range.
absl::Status check_runtime_value(std::string_view name, std::string_view value);
// For a security setting or a limit that Apache Kafka accepts at runtime; else empty.
std::string why_not_at_runtime(std::string_view name);

// Whether a log or an event may have the value of this key of any resource. False if it is unknown.
bool is_public_key(std::string_view name);

// The runtime keys that are set for this broker or for all.
ConfigMap runtime_values(const Image& image, BrokerId broker);

}  // namespace barnabas::metadata
