// Jobs that replace the lost parts of a tier from the copies that survive. As those in jobs.h, they
// write a new version, and change no object that exists.

#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/tier/writes.h"

namespace barnabas::tier {

// Uploads the local records of the `lost` objects again. One that also has records outside
// [local_start, local_end) stays in the manifest for those.
absl::StatusOr<Written> rebuild_objects(Store& store, const broker::TierSettings& settings,
                                        const TierSource& replica, const Manifest& previous,
                                        const NextManifest& next, const std::set<std::string>& lost,
                                        Offset local_start, Offset local_end = Offset{INT64_MAX});

struct LostManifest {
  metadata::TierState tier;  // not empty
  Offset local_start;
};
// By key. It outlives an attempt, so that a passing error does not undo the reads before it.
using KnownFooters = std::map<std::string, DescribedObject>;

// Writes a manifest from the footers of the objects in the folder, and of the imported ones. Local
// records without an object are listed as absent, for rebuild_objects(). kDataLoss: other records
// have none either.
absl::StatusOr<Written> rebuild_manifest(Store& store, const TierSource& replica,
                                         const LostManifest& lost, const NextManifest& next,
                                         KnownFooters& footers);

// Derives a manifest from the listing of one partition's folder, for an import that knows no
// committed tier. It writes nothing, so the result has no key, and no settings or times of upload.
// Offsets between objects are listed as missing. A `reach` above 0 is the start of a local log:
// then so are the offsets before the first object, and a gap from `reach` on ends the manifest.
// nullopt: it has no object. kDataLoss: the first or the last object, or an epoch, is unreadable.
absl::StatusOr<std::optional<FoundManifest>> derive_manifest(
    Store& store, const std::vector<storage::ObjectEntry>& listing, Offset reach = Offset{0});
inline bool is_derived(const FoundManifest& found) { return found.manifest.key().empty(); }

}  // namespace barnabas::tier
