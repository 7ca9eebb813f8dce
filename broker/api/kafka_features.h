// The feature levels that Kafka clients see
// (docs/internals/notes/kafka-api.md#feature-levels-that-clients-see).

#pragma once

#include <cstdint>
#include <string_view>

#include "metadata/feature_levels.h"

namespace barnabas::api {

// Our metadata.version levels number our own formats. Tools expect Kafka's numbering and derive a
// release from it, so clients see 4.0-IV3 (MetadataVersion.java).
inline constexpr int16_t kKafkasMetadataVersion = 25;

// Clients use the protocol of KIP-890 if this feature has level 2.
inline constexpr std::string_view kTransactionVersion = "transaction.version";

// Level 1: share groups (KIP-932). Level 2: their dead letters (KIP-1191).
inline constexpr std::string_view kShareVersion = "share.version";

// Level 1: streams groups (KIP-1071).
inline constexpr std::string_view kStreamsVersion = "streams.version";

// Level 1 means that the consumer protocol (KIP-848) is enabled.
inline constexpr std::string_view kGroupVersion = "group.version";

// 0: the feature is off.
inline int16_t kafka_feature_level(const metadata::Image& image, std::string_view name) {
  if (name == metadata::kMetadataVersion) return kKafkasMetadataVersion;
  if (name == kTransactionVersion || name == kShareVersion) return 2;
  if (name == kGroupVersion || name == kStreamsVersion) return 1;
  return static_cast<int16_t>(image.feature_level(name));
}

}  // namespace barnabas::api
