// The settings that decide when records and topics are deleted. A disaster recovery must not put
// them back to older values (S91).

#pragma once

#include <string>
#include <vector>

#include "metadata/image.h"

namespace barnabas::metadata {

// The keys of a topic, or of the brokers' defaults for them. Other resources have none.
const std::vector<std::string>& deletion_keys(ResourceType type);
// The part of a resource's `values` that has those keys.
ConfigMap deletion_settings(ResourceType type, const ConfigMap& values);

}  // namespace barnabas::metadata
