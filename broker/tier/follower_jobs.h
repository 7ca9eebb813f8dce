// The jobs of a follower that has tiered records which its leader has deleted (S87). It holds no
// manifest, so each job reads the committed one.

#pragma once

#include <string>

#include "broker/tier/audit.h"
#include "broker/tier/writes.h"

namespace barnabas::tier {

// As confirm(), for a scope without a manifest.
absl::StatusOr<Confirmation> confirm_as_follower(Store& store, AuditScope scope, Offset from,
                                                 Offset end, bool reads_records);

// Uploads the local records of the lost objects that begin below `below`. `suspect` is the key of
// one that could not be read.
absl::StatusOr<Written> upload_last_copies(Store& store, const broker::TierSettings& settings,
                                           const TierSource& replica, AuditScope scope,
                                           const NextManifest& next, const std::string& suspect,
                                           Offset below);

}  // namespace barnabas::tier
