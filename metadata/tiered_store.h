// The cluster's part of the object store.
//
//   OWNER/TOPIC_ID-GENERATION/PARTITION/OBJECT
//
// The owner is a random id. A cluster writes and deletes only in its owner's folder.

#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "metadata/image.h"

namespace barnabas::metadata {

// A broker that has an object store registers this feature. It is never finalized.
inline constexpr char kTieredStorageFeature[] = "tiered.storage";
inline bool has_tiered_store(const BrokerImage& broker) {
  return broker.features.contains(kTieredStorageFeature);
}

// The kTieredStore resources, which no admin request can change.
inline constexpr char kTierOwnerResource[] = "owner";
inline constexpr char kTierOwnerKey[] = "id";
inline constexpr char kDeletedTiersResource[] = "deleted";

// Replaces the part of `store` that `resource` holds. An unreadable delay is 0.
void parse_tiered_store(const std::string& resource, const ConfigMap& values, TieredStore& store);

inline const std::string& tier_owner(const Image& image) { return image.tiered_store().owner; }
// While no partition refers to the store, a broker may claim another one.
bool has_any_manifest(const Image& image);

// Both end with '/'.
std::string tier_folder(const std::string& owner, const Uuid& topic, int32_t generation);
std::string tier_folder(const std::string& owner, const TopicPartition& id, int32_t generation);
// The folder from which a recovery would import the topic; empty if it is not tiered.
std::string folder_to_recover(const Image& image, const TopicImage& topic);
// The owner of a key or a folder.
std::optional<Uuid> owner_of_tier_key(std::string_view key);
// Whether tier_folder() can return this for a topic.
bool is_topic_tier_folder(const std::string& folder);
struct TierName {
  Uuid topic;
  int32_t generation = 0;
};
// Of a topic's folder, or of anything in it.
std::optional<TierName> tier_name_of(const std::string& key);

}  // namespace barnabas::metadata
