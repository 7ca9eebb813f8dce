// A `.manifest` object: the list of a partition's objects. Each commit writes a new one.

#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/tier/objects/records_object.h"
#include "broker/tier/objects/store.h"
#include "metadata/values/tier_state.h"
#include "proto/tier.pb.h"
#include "storage/log/log.h"

namespace barnabas::tier {

using Manifest = proto::TierManifest;
using ManifestPtr = std::shared_ptr<const Manifest>;

// Named limits. Beyond the first, a partition's uploads wait until retention deletes objects.
inline constexpr int kMaxManifestObjects = 200'000;
inline constexpr size_t kMaxManifestBytes = size_t{64} << 20;

std::string key_of(const Manifest& manifest, const proto::TierObject& object);
Offset end_of(const Manifest& manifest);
// The index of the first object that ends after `offset`, or the number of objects.
int object_at(const Manifest& manifest, Offset offset);
// The time from which retention measures the object's age.
int64_t newest_ms(const proto::TierObject& object);
// -1 if `offset` is in no object.
LeaderEpoch epoch_at(const Manifest& manifest, Offset offset);
// As Log::epoch_end(), for an epoch that ends at or below `limit`.
storage::EpochEnd epoch_end(const Manifest& manifest, LeaderEpoch asked, Offset limit);
// The state that committing this manifest leads to, without its generation and version.
metadata::TierState state_of(const Manifest& manifest, size_t manifest_bytes);

// Raises the start, and drops the objects below it.
void trim(Manifest& manifest, Offset start);
// Adds an object that continues the manifest.
void append(Manifest& manifest, const std::string& key, const ObjectBuilder::Built& object,
            WallTime now);

// Whether encode() accepts it.
bool is_encodable(const Manifest& manifest);
std::string encode(const Manifest& manifest);
// kDataLoss: the bytes are damaged, or belong to another key.
absl::StatusOr<Manifest> parse_manifest(std::string_view bytes, const std::string& key);
absl::StatusOr<Manifest> read_manifest(Store& store, const std::string& key, uint64_t size);

struct FoundManifest {
  Manifest manifest;
  std::vector<int> missing;  // its objects that the listing lacks, or shows with another size
};
// Chooses from the listing of one partition's folder, without knowing which manifests were
// committed: the newest one whose objects all exist and end at or after `reach`, or else the newest
// readable one. nullopt: the folder has no manifest. kDataLoss: all are damaged.
absl::StatusOr<std::optional<FoundManifest>> find_newest_manifest(
    Store& store, const std::vector<storage::ObjectEntry>& listing, Offset reach = Offset{0});

}  // namespace barnabas::tier
