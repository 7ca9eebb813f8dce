// The oldest `metadata.version` that this release serves, and the way up for older data. The
// controllers migrate the metadata (controller/migration). A broker then migrates its own
// directories (broker/migration).

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "metadata/feature_levels.h"
#include "metadata/image.h"
#include "proto/metadata.pb.h"

namespace barnabas::metadata {

inline bool is_migrated(const Image& image) { return is_finalized(image, Level::kBaseline); }
// False for the empty image of a cluster that is not founded yet.
inline bool needs_migration(const Image& image) {
  return image.feature_level(kMetadataVersion) > 0 && !is_migrated(image);
}

// The whole migration of the metadata: every level reads the records of the earlier ones.
proto::Record migration_record();

// Tells the operator of a cluster at `level` how to upgrade.
std::string describe_ways_up(int32_t level);

// Why a broker that supports `min` to `max` of `feature` cannot register. Every release has these
// words, and a broker that may not register yet learns the cluster's level from them.
std::string describe_unsupported(std::string_view feature, int32_t level, int32_t min, int32_t max);
// The cluster's `metadata.version`, if `refusal` is such a text.
std::optional<int32_t> level_in_refusal(std::string_view refusal);
// `refusal` itself, or the ways up if it says that the cluster is too old.
std::string explain_refusal(std::string_view refusal);

}  // namespace barnabas::metadata
