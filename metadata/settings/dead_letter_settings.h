// Refuses settings under which no dead letter could ever be written. A dead letter topic that is
// missing or has not opted in is not such a case, because it may be set up after the group.

#pragma once

#include <absl/status/status.h>

#include <string>

#include "metadata/image.h"

namespace barnabas::metadata {

// `values` are the new settings of the topic, which need not exist yet. Both functions accept a
// fault that the image has already, so that it does not prevent other changes.
absl::Status check_dead_letters_of_topic(const Image& image, const std::string& topic,
                                         const ConfigMap& values);
absl::Status check_dead_letters_of_group(const Image& image, const std::string& group,
                                         const ConfigMap& values);

}  // namespace barnabas::metadata
