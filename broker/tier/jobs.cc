#include "broker/tier/jobs.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/tier/closing_markers.h"
#include "broker/tier/import_source.h"
#include "broker/tier/objects/names.h"
#include "broker/tier/rebuild.h"
#include "common/probe.h"
#include "common/random.h"
#include "common/status.h"

namespace barnabas::tier {
namespace {

constexpr int kMaxDamagedSnapshots = 8;  // then a replica goes on without earlier producers

using Found = std::optional<FoundManifest>;

// Lists an object that does not exist, so that reads of these offsets fail (S45).
void append_lost(Manifest& manifest, const NextManifest& next, Offset end, Random& random) {
  const Offset first = end_of(manifest);
  append(manifest, new_records_key(next, first, random),
         absent_object(first, end, manifest.written_ms()),
         WallTime{std::chrono::milliseconds(manifest.written_ms())});
  manifest.set_lost_end(end.value());
}

absl::Status append_closing_markers(Store& store, Manifest& manifest, const NextManifest& next,
                                    Random& random) {
  ASSIGN_OR_RETURN(const std::optional<ObjectBuilder::Built> markers,
                   closing_markers(store, manifest));
  if (!markers.has_value()) return absl::OkStatus();
  const std::string key = new_records_key(next, end_of(manifest), random);
  RETURN_IF_ERROR(put_object(store, next, key, markers->bytes));
  RETURN_IF_ERROR(read_footer(store, key, markers->entry).status());
  append(manifest, key, *markers, WallTime{std::chrono::milliseconds(manifest.written_ms())});
  return absl::OkStatus();
}

// Manifests go first, so that a restore finds none whose objects are gone.
absl::StatusOr<bool> remove_listed(Store& store, const std::string& folder,
                                   absl::FunctionRef<bool(const std::string&)> is_garbage) {
  std::vector<std::string> manifests;
  std::vector<std::string> others;
  RETURN_IF_ERROR(store.list(folder, [&](std::vector<storage::ObjectEntry> page) {
    for (storage::ObjectEntry& entry : page) {
      if (!is_garbage(entry.key)) continue;
      (entry.key.ends_with(kManifestSuffix) ? manifests : others).push_back(std::move(entry.key));
    }
    return absl::OkStatus();
  }));
  RETURN_IF_ERROR(store.remove(manifests));
  RETURN_IF_ERROR(store.remove(others));
  return !manifests.empty() || !others.empty();
}

}  // namespace

absl::StatusOr<Written> upload(Store& store, const broker::TierSettings& settings,
                               const TierSource& replica, const Manifest& previous,
                               const NextManifest& next, Offset end) {
  const std::unique_ptr<Random> random = seeded_random(next.seed);
  const WallTime now{std::chrono::milliseconds(next.head.written_ms())};
  Manifest manifest = next.head;
  take_objects(previous, manifest);
  for (int i = 0; i < kMaxObjectsPerCommit && end_of(manifest) < end; ++i) {
    if (manifest.objects_size() >= kMaxManifestObjects) {
      if (manifest.start() > previous.start() || i > 0) break;
      return absl::ResourceExhaustedError(absl::StrCat(
          "a partition has at most ", kMaxManifestObjects, " objects; lower its retention"));
    }
    const absl::StatusOr<WrittenRecords> written = write_records(
        store, settings, replica, next,
        {end_of(manifest), end, settings.object_bytes, manifest.objects().empty()}, *random);
    if (!written.ok() && i > 0) break;  // the earlier objects can still be committed
    RETURN_IF_ERROR(written.status());
    append(manifest, written->key, written->object, now);
  }
  return write_manifest(store, next, std::move(manifest), *random);
}

absl::StatusOr<Written> import(Store& store, const std::string& from, const NextManifest& next,
                               Offset local_start) {
  ASSIGN_OR_RETURN(const Found found, find_import(store, from, next.head.topic_id(), local_start));
  const std::unique_ptr<Random> random = seeded_random(next.seed);
  Manifest manifest = next.head;
  if (found.has_value()) {
    take_objects(found->manifest, manifest);
    if (is_derived(*found)) {
      LOG(WARNING) << "importing " << store.url() << found->manifest.folders(0)
                   << " from the footers of its objects, because it has no manifest";
      for (proto::TierObject& object : *manifest.mutable_objects()) {
        object.set_uploaded_ms(manifest.written_ms());
      }
    } else {
      LOG(INFO) << "importing " << store.url() << found->manifest.key();
    }
    if (!found->missing.empty()) {
      manifest.set_lost_end(
          std::max(manifest.lost_end(), found->manifest.objects(found->missing.back()).end()));
    }
    if (found->manifest.topic_id() != manifest.topic_id()) {
      RETURN_IF_ERROR(append_closing_markers(store, manifest, next, *random));
      for (proto::TierObject& object : *manifest.mutable_objects()) {
        object.set_foreign_producers(true);
        INJECTED_BUG("tier: a restore keeps the producer ids", object.set_foreign_producers(false));
      }
    }
  }
  if (const Offset end = end_of(manifest); end < local_start) {
    LOG(WARNING) << manifest.topic() << "-" << manifest.partition() << ": offsets " << end << " to "
                 << local_start << " are in neither the store nor the local log";
    // Otherwise they would count as deleted, and with them all earlier records.
    append_lost(manifest, next, local_start, *random);
  }
  return write_manifest(store, next, std::move(manifest), *random);
}

absl::Status inherit_producers(Store& store, const metadata::TierState& state,
                               const TierSource& replica, Offset below, std::string* damage) {
  ASSIGN_OR_RETURN(
      const Manifest manifest,
      read_manifest(store, state.manifest, static_cast<uint64_t>(state.manifest_bytes)));
  std::string error;
  const auto inherit = [&](std::string_view producers, bool is_complete) {
    absl::Status status = replica.inherit_producers(below, producers);
    if (status.ok() && !is_complete && damage != nullptr) *damage = error;
    return status;
  };
  for (int i = manifest.objects_size(); i-- > 0 && !manifest.objects(i).foreign_producers();) {
    const std::string key = key_of(manifest, manifest.objects(i));
    const absl::StatusOr<proto::TierFooter> footer = read_footer(store, key, manifest.objects(i));
    const absl::StatusOr<std::string> snapshot =
        footer.ok() ? read_producers(store, key, *footer) : footer.status();
    if (snapshot.ok()) return inherit(*snapshot, manifest.objects(i).end() >= below.value());
    if (!absl::IsDataLoss(snapshot.status())) return snapshot.status();
    if (error.empty()) error = std::string(snapshot.status().message());
    // Waiting would stop the partition for good.
    LOG(WARNING) << snapshot.status().message() << "; a retry of its batches may be stored twice";
    if (manifest.objects_size() - i == kMaxDamagedSnapshots) break;
  }
  return inherit("", error.empty());
}

absl::Status sweep(Store& store, const std::string& folder, const Manifest& manifest,
                   int64_t version, LeaderEpoch epoch, Offset start) {
  absl::flat_hash_set<std::string> in_use = {manifest.key()};
  for (const proto::TierObject& object : manifest.objects()) {
    if (object.end() > start.value()) in_use.insert(key_of(manifest, object));
  }
  const auto is_garbage = [&](const std::string& key) {
    const std::optional<ObjectName> name = ObjectName::parse(key);
    if (!name.has_value() || in_use.contains(key)) return false;
    INJECTED_BUG("tier: a sweep deletes whatever it does not know", return true);
    return name->version <= version || (name->version == version + 1 && name->epoch < epoch);
  };
  ASSIGN_OR_RETURN(const bool removed, remove_listed(store, folder, is_garbage));
  if (removed) reached("tier: a sweep deleted objects");
  return absl::OkStatus();
}

absl::StatusOr<bool> empty_folder(Store& store, const std::string& folder) {
  ASSIGN_OR_RETURN(const bool removed,
                   remove_listed(store, folder, [](const std::string&) { return true; }));
  return !removed;
}

}  // namespace barnabas::tier
