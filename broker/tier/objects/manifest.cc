#include "broker/tier/objects/manifest.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <utility>

#include "broker/tier/objects/envelope.h"
#include "broker/tier/objects/names.h"
#include "common/status.h"
#include "metadata/tiered_store.h"

namespace barnabas::tier {
namespace {

constexpr std::string_view kManifestFormat = "BTM1";
constexpr int64_t kMaxTieredOffset = INT64_MAX / 4;
constexpr int32_t kMaxTieredEpoch = INT32_MAX - 1'000'000;  // leaves room for later leaders

bool is_sound(const Manifest& manifest, const proto::TierObject& object) {
  if (object.folder() >= static_cast<uint32_t>(manifest.folders_size())) return false;
  const std::string key = key_of(manifest, object);
  return storage::is_object_key(key) && metadata::owner_of_tier_key(key).has_value() &&
         0 <= object.first() && object.first() < object.end() && object.end() < kMaxTieredOffset &&
         object.footer_size() >= kEnvelopeBytes && object.footer_size() < object.size() &&
         object.record_bytes() < object.size() && object.size() <= storage::kMaxObjectBytes;
}

bool is_sound(const Manifest& manifest) {
  if (manifest.start() < 0 || manifest.start() >= kMaxTieredOffset) return false;
  for (int i = 0; i < manifest.objects_size(); ++i) {
    const proto::TierObject& object = manifest.objects(i);
    const bool continues =
        i > 0 ? object.first() == manifest.objects(i - 1).end()
              : object.first() <= manifest.start() && manifest.start() < object.end();
    if (!continues || !is_sound(manifest, object)) return false;
  }
  std::pair<int32_t, int64_t> before{INT32_MIN, -1};
  for (const Manifest::Epoch& epoch : manifest.epochs()) {
    if (epoch.epoch() <= before.first || epoch.start() <= before.second) return false;
    before = {epoch.epoch(), epoch.start()};
  }
  return before.first <= kMaxTieredEpoch;
}

// Imported objects are in other folders than the listing's, and count as present.
std::vector<int> missing_objects(const Manifest& manifest,
                                 const std::map<std::string, uint64_t>& sizes) {
  const std::string folder = folder_of(manifest.key());
  std::vector<int> missing;
  for (int i = 0; i < manifest.objects_size(); ++i) {
    const std::string key = key_of(manifest, manifest.objects(i));
    const auto found = sizes.find(key);
    const bool present = found != sizes.end() && found->second == manifest.objects(i).size();
    if (!present && key.starts_with(folder)) missing.push_back(i);
  }
  return missing;
}

}  // namespace

std::string key_of(const Manifest& manifest, const proto::TierObject& object) {
  return manifest.folders(static_cast<int>(object.folder())) + object.name();
}

Offset end_of(const Manifest& manifest) {
  return Offset{manifest.objects().empty() ? manifest.start() : manifest.objects().rbegin()->end()};
}

int object_at(const Manifest& manifest, Offset offset) {
  const auto& objects = manifest.objects();
  const auto found = std::partition_point(objects.begin(), objects.end(), [&](const auto& object) {
    return object.end() <= offset.value();
  });
  return static_cast<int>(found - objects.begin());
}

int64_t newest_ms(const proto::TierObject& object) {
  return object.max_timestamp() >= 0 ? object.max_timestamp() : object.uploaded_ms();
}

LeaderEpoch epoch_at(const Manifest& manifest, Offset offset) {
  const auto& epochs = manifest.epochs();
  const auto after = std::partition_point(epochs.begin(), epochs.end(), [&](const auto& epoch) {
    return epoch.start() <= offset.value();
  });
  if (after == epochs.begin() || offset >= end_of(manifest)) return kNoLeaderEpoch;
  return LeaderEpoch{(after - 1)->epoch()};
}

storage::EpochEnd epoch_end(const Manifest& manifest, LeaderEpoch asked, Offset limit) {
  const auto& epochs = manifest.epochs();
  const auto after = std::partition_point(epochs.begin(), epochs.end(), [&](const auto& epoch) {
    return epoch.epoch() <= asked.value();
  });
  return {after == epochs.begin() ? asked : LeaderEpoch{(after - 1)->epoch()},
          after == epochs.end() ? limit : std::min(limit, Offset{after->start()})};
}

metadata::TierState state_of(const Manifest& manifest, size_t manifest_bytes) {
  metadata::TierState state{.manifest = manifest.key(),
                            .manifest_bytes = static_cast<int64_t>(manifest_bytes),
                            .start = Offset{manifest.start()},
                            .end = end_of(manifest)};
  state.last_epoch = epoch_at(manifest, advance(state.end, int64_t{-1}));
  const std::string own = folder_of(manifest.key());
  for (const proto::TierObject& object : manifest.objects()) {
    state.bytes += static_cast<int64_t>(object.record_bytes());
    state.newest_ms = std::max(state.newest_ms, newest_ms(object));
    if (const std::string& folder = manifest.folders(static_cast<int>(object.folder()));
        folder != own) {
      state.foreign_end = Offset{object.end()};
      state.foreign_folder = folder;
    }
  }
  return state;
}

void trim(Manifest& manifest, Offset start) {
  if (start.value() <= manifest.start()) return;
  manifest.mutable_objects()->DeleteSubrange(0, object_at(manifest, start));
  manifest.set_start(start.value());
  if (manifest.objects().empty()) {
    manifest.clear_folders();
    manifest.clear_epochs();
  }
  int ended = 0;
  while (ended + 1 < manifest.epochs_size() && manifest.epochs(ended + 1).start() <= start.value())
    ++ended;
  manifest.mutable_epochs()->DeleteSubrange(0, ended);
}

void append(Manifest& manifest, const std::string& key, const ObjectBuilder::Built& object,
            WallTime now) {
  const int64_t end = end_of(manifest).value();
  CHECK(manifest.objects().empty() ? object.entry.first() <= end : object.entry.first() == end);
  CHECK_GT(object.entry.end(), end);
  const std::string folder = folder_of(key);
  if (manifest.folders().empty() || *manifest.folders().rbegin() != folder) {
    manifest.add_folders(folder);
  }
  proto::TierObject& entry = *manifest.add_objects() = object.entry;
  entry.set_folder(static_cast<uint32_t>(manifest.folders_size() - 1));
  entry.set_name(key.substr(folder.size()));
  entry.set_uploaded_ms(now.time_since_epoch().count());
  for (const Manifest::Epoch& epoch : object.epochs) {
    if (manifest.epochs().empty() || epoch.epoch() > manifest.epochs().rbegin()->epoch()) {
      *manifest.add_epochs() = epoch;
    }
  }
}

bool is_encodable(const Manifest& manifest) { return is_sound(manifest); }

std::string encode(const Manifest& manifest) {
  CHECK(is_sound(manifest)) << manifest.key();
  return seal(manifest, kManifestFormat);
}

absl::StatusOr<Manifest> parse_manifest(std::string_view bytes, const std::string& key) {
  Manifest manifest;
  if (unseal(bytes, kManifestFormat, manifest) && manifest.key() == key && is_sound(manifest)) {
    return manifest;
  }
  return absl::DataLossError(absl::StrCat(key, " is damaged, or from a newer release"));
}

absl::StatusOr<Manifest> read_manifest(Store& store, const std::string& key, uint64_t size) {
  if (size > kMaxManifestBytes) {
    return absl::DataLossError(absl::StrCat(key, " has over ", kMaxManifestBytes, " bytes"));
  }
  ASSIGN_OR_RETURN(const std::string bytes, store.get(key, 0, size));
  return parse_manifest(bytes, key);
}

absl::StatusOr<std::optional<FoundManifest>> find_newest_manifest(
    Store& store, const std::vector<storage::ObjectEntry>& listing, Offset reach) {
  std::map<std::string, uint64_t> sizes;
  std::vector<std::pair<ObjectName, std::string>> manifests;
  for (const storage::ObjectEntry& entry : listing) {
    sizes[entry.key] = entry.size;
    const std::optional<ObjectName> name = ObjectName::parse(entry.key);
    if (name.has_value() && entry.key.ends_with(kManifestSuffix)) {
      manifests.emplace_back(*name, entry.key);
    }
  }
  std::ranges::sort(manifests, std::greater());
  std::optional<FoundManifest> newest;
  absl::Status damage;
  for (const auto& [name, key] : manifests) {
    if (newest.has_value() && name.offset < reach) break;
    absl::StatusOr<Manifest> manifest = read_manifest(store, key, sizes.at(key));
    if (absl::IsDataLoss(manifest.status())) {
      damage.Update(manifest.status());
      continue;
    }
    RETURN_IF_ERROR(manifest.status());
    std::vector<int> missing = missing_objects(*manifest, sizes);
    if (missing.empty()) return FoundManifest{*std::move(manifest), {}};
    if (!newest.has_value()) newest = {*std::move(manifest), std::move(missing)};
  }
  if (!newest.has_value()) RETURN_IF_ERROR(damage);
  return newest;
}

}  // namespace barnabas::tier
