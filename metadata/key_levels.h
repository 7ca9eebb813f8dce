// Which keys the finalized metadata.version lets the quorum store, and which values need no
// storing.

#pragma once

#include <absl/status/status.h>

#include <string>
#include <string_view>

#include "metadata/config_keys.h"

namespace barnabas::metadata {

// Fails if the level that this topic, group or broker key needs is not finalized.
absl::Status check_key_level(const Image& image, std::string_view key);

// False for the newest keys until their level is finalized: an older controller would refuse a
// broker's file or a copied description that has them.
bool is_described(const Image& image, std::string_view key);

// Whether a resource without its own value for `key` has `value` on every broker. Tools write back
// all that they were shown, so such a value is accepted even where the key cannot be stored.
bool is_inherited(const Image& image, const ConfigKey& key, const std::string& value);

}  // namespace barnabas::metadata
