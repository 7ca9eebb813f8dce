#include "broker/tier/audit.h"

#include <absl/container/flat_hash_map.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/tier/objects/names.h"
#include "common/probe.h"
#include "common/status.h"
#include "metadata/tiered_store.h"
#include "storage/remote/owned_store.h"

namespace barnabas::tier {
namespace {

constexpr int kMaxObjectsPerConfirmation = 8;

using ListedSizes = absl::flat_hash_map<std::string, uint64_t>;

// Empty if the read succeeded, the reason if the object is at fault, or else the store's error.
absl::StatusOr<std::string> blame(Store& store, const AuditScope& scope, const absl::Status& read) {
  if (read.ok() || absl::IsDataLoss(read)) return std::string(read.message());
  const bool lasts = absl::IsPermissionDenied(read) || absl::IsFailedPrecondition(read);
  if (!lasts && !scope.blames_objects) return read;
  RETURN_IF_ERROR(store.check(*metadata::owner_of_tier_key(scope.folder)));
  return std::string(read.message());
}

absl::Status read_range(Store& store, const std::string& key, const proto::TierObject& object,
                        Offset from, Offset end) {
  ASSIGN_OR_RETURN(const proto::TierFooter footer, read_footer(store, key, object));
  const int64_t below = std::min(end.value(), object.end());
  for (int i = 0; i < footer.blocks_size() && footer.blocks(i).first() < below; ++i) {
    if (footer.blocks(i).end() <= std::max(from.value(), object.first())) continue;
    RETURN_IF_ERROR(read_block(store, key, footer, i).status());
  }
  return absl::OkStatus();
}

Loss loss_of(const std::string& key, const proto::TierObject& object, std::string error,
             bool needs_read) {
  return {key, Offset{object.first()}, Offset{object.end()}, std::move(error), needs_read};
}

absl::Status list_sizes(Store& store, const std::string& folder, ListedSizes& sizes) {
  return store.list(folder, [&](const std::vector<storage::ObjectEntry>& page) {
    for (const storage::ObjectEntry& entry : page) sizes[entry.key] = entry.size;
    return absl::OkStatus();
  });
}

// Adds the folders of imported objects. Another owner's marker is not this cluster's to keep.
absl::Status list_imported(Store& store, const AuditScope& scope, ListedSizes& sizes) {
  std::set<std::string> listed = {scope.folder};
  for (const proto::TierObject& object : scope.manifest->objects()) {
    const std::string& folder = scope.manifest->folders(static_cast<int>(object.folder()));
    if (!listed.insert(folder).second) continue;
    absl::Status status = list_sizes(store, folder, sizes);
    if (!status.ok() && !storage::OwnedStore::lacks_marker(status)) return status;
    if (status.ok()) continue;
    // The first object stands for its folder.
    const std::string key = key_of(*scope.manifest, object);
    ASSIGN_OR_RETURN(const std::string error,
                     blame(store, scope, read_footer(store, key, object).status()));
    for (const proto::TierObject& other : scope.manifest->objects()) {
      if (!error.empty() || other.folder() != object.folder()) continue;
      sizes[key_of(*scope.manifest, other)] = other.size();
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Audit> audit(Store& store, const AuditScope& scope,
                            const std::set<std::string>& suspects,
                            const std::set<std::string>& failed) {
  const metadata::TierState& tier = scope.tier;
  Audit out;
  ListedSizes sizes;
  RETURN_IF_ERROR(list_sizes(store, scope.folder, sizes));
  out.store_is_ahead = std::ranges::any_of(sizes, [&](const auto& entry) {
    return ObjectName::parse(entry.first).value_or(ObjectName()).version > tier.version + 1;
  });
  INJECTED_BUG("tier: a leader ignores newer objects", out.store_is_ahead = false);
  if (out.store_is_ahead || scope.manifest == nullptr || tier.manifest.empty()) return out;

  const absl::Status read =
      read_manifest(store, tier.manifest, static_cast<uint64_t>(tier.manifest_bytes)).status();
  ASSIGN_OR_RETURN(const std::string manifest_error, blame(store, scope, read));
  if (!manifest_error.empty()) out.lost_manifest = tier.manifest;

  RETURN_IF_ERROR(list_imported(store, scope, sizes));
  bool rereads = true;
  for (const proto::TierObject& object : scope.manifest->objects()) {
    if (object.end() <= tier.start.value()) continue;
    const std::string key = key_of(*scope.manifest, object);
    const auto listed = sizes.find(key);
    const bool has_failed = object.unreadable() || failed.contains(key);
    if (listed == sizes.end() || listed->second != object.size()) {
      const char* const how = listed == sizes.end() ? " is missing" : " has another size";
      out.losses.push_back(loss_of(key, object, absl::StrCat(store.url(), key, how), false));
    } else if (suspects.contains(key) || (has_failed && rereads)) {
      ASSIGN_OR_RETURN(std::string error,
                       blame(store, scope, read_range(store, key, object, tier.start, tier.end)));
      if (error.empty()) continue;
      out.losses.push_back(loss_of(key, object, std::move(error), true));
      rereads = false;
    } else if (has_failed) {
      out.losses.push_back(
          loss_of(key, object, absl::StrCat(store.url(), key, " could not be read"), true));
    }
  }
  return out;
}

absl::StatusOr<Confirmation> confirm(Store& store, const AuditScope& scope, Offset from, Offset end,
                                     bool reads_records) {
  const Manifest& manifest = *scope.manifest;
  Confirmation out{from, {}};
  const auto last_byte = static_cast<uint64_t>(scope.tier.manifest_bytes - 1);
  ASSIGN_OR_RETURN(const std::string manifest_error,
                   blame(store, scope, store.get(scope.tier.manifest, last_byte, 1).status()));
  if (!manifest_error.empty()) {
    out.found.lost_manifest = scope.tier.manifest;
    return out;
  }
  const int first = object_at(manifest, from);
  const int limit = std::min(manifest.objects_size(), first + kMaxObjectsPerConfirmation);
  for (int i = first; i < limit && out.end < end; ++i) {
    const proto::TierObject& object = manifest.objects(i);
    const std::string key = key_of(manifest, object);
    const absl::StatusOr<std::string> error =
        blame(store, scope, read_range(store, key, object, from, reads_records ? end : Offset{0}));
    if (!error.ok() && i > first) break;
    RETURN_IF_ERROR(error.status());
    if (!error->empty()) {
      out.found.losses.push_back(loss_of(key, object, *error, true));
      break;
    }
    out.end = std::min(end, Offset{object.end()});
  }
  if (out.end == from && out.found.losses.empty()) {
    return absl::DataLossError(absl::StrCat(manifest.key(), " lacks offset ", from.value()));
  }
  return out;
}

}  // namespace barnabas::tier
