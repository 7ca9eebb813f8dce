// The tables behind config_keys.h: one row per key, sorted by name. A key's documentation must be
// self-contained, because DescribeConfigs and `barnabas config explain` show it unchanged.

#pragma once

#include <absl/types/span.h>

#include "metadata/config_keys.h"

namespace barnabas::metadata {

// Cluster-wide broker keys that are not synonyms of topic keys.
absl::Span<const ConfigKey> broker_only_key_table();
// Limits of all groups, and the bounds of group keys.
absl::Span<const ConfigKey> group_broker_key_table();

}  // namespace barnabas::metadata
