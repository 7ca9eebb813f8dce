// The markers that a restore adds. A transaction can have its records in the store and its marker
// only on the lost disks. Readers of the whole log, such as a mirror, need that marker (S46).

#pragma once

#include <absl/status/statusor.h>

#include <optional>

#include "broker/tier/objects/manifest.h"
#include "broker/tier/objects/records_object.h"

namespace barnabas::tier {

// An object that continues `manifest` with one marker for each producer that may have such a
// transaction. nullopt: there is none, or the last object is damaged.
absl::StatusOr<std::optional<ObjectBuilder::Built>> closing_markers(Store& store,
                                                                    const Manifest& manifest);

// Whether a committed transaction may have records on both sides of the manifest's end.
absl::StatusOr<bool> may_end_in_transaction(Store& store, const Manifest& manifest);

}  // namespace barnabas::tier
