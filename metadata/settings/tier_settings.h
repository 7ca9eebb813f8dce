// The rules for the settings of tiered topics.

#pragma once

#include <absl/status/status.h>

#include "metadata/image.h"

namespace barnabas::metadata {

// Checks a change of the settings that a topic has itself. `before` is empty for a new topic.
absl::Status check_tier_settings(const Image& image, bool is_internal, const ConfigMap& before,
                                 const ConfigMap& after);

}  // namespace barnabas::metadata
