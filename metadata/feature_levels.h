// The levels of `metadata.version`. Anything new on disk or between nodes is used only after its
// level is finalized, so a cluster can return to the previous release until then.

#pragma once

#include <cstdint>

#include "metadata/image.h"

namespace barnabas::metadata {

inline constexpr char kMetadataVersion[] = "metadata.version";

enum class Level : int32_t {
  // Release 0.2.0. Older data migrates to it before a node serves (baseline.h).
  kBaseline = 10,
};

inline constexpr int32_t kOldestMetadataVersion = static_cast<int32_t>(Level::kBaseline);
inline constexpr int32_t kNewestMetadataVersion = static_cast<int32_t>(Level::kBaseline);

inline bool is_finalized(const Image& image, Level level) {
  return image.feature_level(kMetadataVersion) >= static_cast<int32_t>(level);
}

}  // namespace barnabas::metadata
