// Which values of settings need no storing.

#pragma once

#include <string>

#include "metadata/settings/config_keys.h"

namespace barnabas::metadata {

// Whether a resource without its own value for `key` has `value` on every broker. Tools write back
// all that they were shown, so such a value is accepted even where the key cannot be stored.
bool is_inherited(const Image& image, const ConfigKey& key, const std::string& value);

}  // namespace barnabas::metadata
