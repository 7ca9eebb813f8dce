// The work that waits for the store. Each function gets values from one image and changes nothing
// but objects, so it may run late, or after its broker has lost the partition.

#pragma once

#include <string>

#include "broker/config/tier_settings.h"
#include "broker/tier/objects/manifest.h"
#include "broker/tier/replica/tier_source.h"
#include "broker/tier/writes.h"

namespace barnabas::tier {

// Uploads records after `previous` and below `end`, if there are any, and writes the manifest.
absl::StatusOr<Written> upload(Store& store, const broker::TierSettings& settings,
                               const TierSource& replica, const Manifest& previous,
                               const NextManifest& next, Offset end);

// Writes a manifest with the objects of the newest one in the folder `from`, or an empty one.
// `local_start` is that of the leader's log.
absl::StatusOr<Written> import(Store& store, const std::string& from, const NextManifest& next,
                               Offset local_start = Offset{0});

// Gives the replica the producer state that it lacks below `below`. If damaged objects leave that
// state incomplete, the call succeeds and sets `damage` to the error of the newest one.
absl::Status inherit_producers(Store& store, const metadata::TierState& state,
                               const TierSource& replica, Offset below,
                               std::string* damage = nullptr);

// Deletes the objects in `folder` that no later version can refer to (S43). `manifest` is the one
// of `version`, and `epoch` is the leader epoch in the same image. Listed objects are deleted too
// if they end at or below `start`, a committed log start offset.
absl::Status sweep(Store& store, const std::string& folder, const Manifest& manifest,
                   int64_t version, LeaderEpoch epoch, Offset start = Offset{0});

// Deletes everything in `folder`. True: it was empty already.
absl::StatusOr<bool> empty_folder(Store& store, const std::string& folder);

}  // namespace barnabas::tier
