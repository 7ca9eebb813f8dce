// Lays the values that were set at runtime (metadata/settings/runtime_keys.h) over a broker's file.

#pragma once

#include <absl/status/status.h>

#include "broker/config/config.h"

namespace barnabas::broker {

// The controller has checked the values' types and ranges. Fails for a key store or trust store of
// a listener that does not use TLS here, and applies the other values all the same.
absl::Status apply_runtime_values(const metadata::ConfigMap& values, BrokerConfig& config);

}  // namespace barnabas::broker
