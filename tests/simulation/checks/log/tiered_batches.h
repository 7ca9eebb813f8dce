// Reads a committed tier from the objects themselves, and not through a broker.

#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <string>
#include <string_view>

#include "broker/tier/objects/manifest.h"

namespace barnabas::simulation {

using StoredObjects = std::map<std::string, std::string>;  // by key

// Empty if the tier has no manifest yet.
absl::StatusOr<tier::Manifest> stored_manifest(const StoredObjects& objects,
                                               const metadata::TierState& state);
// Fails unless the object has intact batches for exactly the offsets that the manifest gives it.
absl::StatusOr<std::string_view> stored_batches(const StoredObjects& objects,
                                                const tier::Manifest& manifest,
                                                const proto::TierObject& object);
// The batches that end after `from`, and at or before `end`.
absl::StatusOr<std::string> read_tiered_batches(const StoredObjects& objects,
                                                const metadata::TierState& state, Offset from,
                                                Offset end);

}  // namespace barnabas::simulation
