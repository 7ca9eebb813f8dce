// Finds the manifest that a partition imports after a restore or a disaster recovery (S46).

#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <string>

#include "broker/tier/objects/manifest.h"

namespace barnabas::tier {

// A restore takes the newest manifest in `from`. If `from` is a folder of `topic_id` itself, it
// comes from recovered metadata and may be outdated, so later generations count too. So do other
// owners, if the objects end before `local_start`, the start of the leader's log. A lost manifest
// is derived from the objects. nullopt: there is nothing to import.
absl::StatusOr<std::optional<FoundManifest>> find_import(Store& store, const std::string& from,
                                                         const std::string& topic_id,
                                                         Offset local_start);

}  // namespace barnabas::tier
