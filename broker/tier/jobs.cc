#include "broker/tier/jobs.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/tier/closing_markers.h"
#include "broker/tier/objects/names.h"
#include "common/probe.h"
#include "common/random.h"
#include "common/status.h"
#include "kafka/records/builder.h"
#include "metadata/tiered_store.h"

namespace barnabas::tier {
namespace {

constexpr size_t kUploadReadBytes = size_t{1} << 20;
constexpr int kMaxDamagedSnapshots = 8;  // then a replica goes on without earlier producers

void take_objects(const Manifest& from, Manifest& into) {
  const Offset start{into.start()};
  into.set_start(from.start());
  *into.mutable_folders() = from.folders();
  *into.mutable_objects() = from.objects();
  *into.mutable_epochs() = from.epochs();
  into.set_lost_end(from.lost_end());
  trim(into, start);
}

absl::StatusOr<Written> write_manifest(Store& store, const NextManifest& next, Manifest manifest,
                                       Random& random) {
  const ObjectName name{next.version, next.epoch, end_of(manifest)};
  manifest.set_key(next.folder + name.text(random.next(), kManifestSuffix));
  const std::string bytes = encode(manifest);
  if (bytes.size() > kMaxManifestBytes) {
    return absl::ResourceExhaustedError(
        absl::StrCat("a manifest has at most ", kMaxManifestBytes, " bytes"));
  }
  RETURN_IF_ERROR(store.put(manifest.key(), bytes));
  RETURN_IF_ERROR(read_manifest(store, manifest.key(), bytes.size()).status());
  return Written{std::make_shared<const Manifest>(std::move(manifest)), bytes.size()};
}

// Stops early at damage, so that the records before it are uploaded.
absl::Status add_batches(const TierSource& replica, Offset from, Offset end, size_t max_bytes,
                         ObjectBuilder& builder) {
  while (from < end && builder.size() < max_bytes) {
    const absl::StatusOr<Buffer> bytes =
        replica.read(from, std::min(kUploadReadBytes, max_bytes - builder.size()), end);
    if (absl::IsOutOfRange(bytes.status())) return absl::AbortedError("the log was trimmed");
    if (absl::IsDataLoss(bytes.status()) && builder.size() > 0) break;
    RETURN_IF_ERROR(bytes.status());
    if (bytes->empty()) break;
    for (kafka::BatchStream batches(bytes->view()); const auto batch = batches.next();) {
      // If the topic was once compacted, the previous leader may have had smaller empty batches.
      std::string rest;
      if (batch->base_offset() < from && batch->record_count() == 0) {
        rest = kafka::empty_batch(from, batch->next_offset(), batch->leader_epoch());
      }
      RETURN_IF_ERROR(builder.add(rest.empty() ? *batch : *kafka::BatchView::parse(rest)));
    }
    from = builder.end();
  }
  return absl::OkStatus();
}

using Found = std::optional<FoundManifest>;

absl::StatusOr<Found> find_in_folder(Store& store, const std::string& folder, Offset reach) {
  std::vector<storage::ObjectEntry> listing;
  RETURN_IF_ERROR(store.list(folder, [&](const std::vector<storage::ObjectEntry>& page) {
    listing.insert(listing.end(), page.begin(), page.end());
    return absl::OkStatus();
  }));
  return find_newest_manifest(store, listing, reach);
}

// The local log shows that uploads were committed up to `local_start`. If `from` ends earlier, the
// metadata is older than an earlier recovery, or than the first owner. Another owner has them then.
absl::StatusOr<Found> find_import(Store& store, const std::string& from, Offset local_start) {
  Found found;
  if (!metadata::owner_of_tier_key(from).value_or(Uuid()).is_none()) {
    ASSIGN_OR_RETURN(found, find_in_folder(store, from, local_start));
  }
  const auto reaches = [&](const Found& one) {
    return (one.has_value() ? end_of(one->manifest) : Offset{0}) >= local_start;
  };
  if (reaches(found)) return found;
  ASSIGN_OR_RETURN(const std::vector<Uuid> owners, store.owners());
  for (const Uuid& owner : owners) {
    absl::StatusOr<Found> other =
        find_in_folder(store, owner.text() + from.substr(from.find('/')), local_start);
    if (absl::IsDataLoss(other.status())) continue;
    RETURN_IF_ERROR(other.status());
    if (reaches(*other) &&
        (!reaches(found) || (*other)->manifest.written_ms() > found->manifest.written_ms())) {
      found = *std::move(other);
    }
  }
  return found;
}

// Lists an object that does not exist, so that reads of these offsets fail (S45).
void append_lost(Manifest& manifest, const NextManifest& next, Offset end, Random& random) {
  ObjectBuilder builder(/*block_bytes=*/1, /*expected_bytes=*/0);
  const Offset first = end_of(manifest);
  const std::string batch = kafka::empty_batch(first, first.next(), kNoLeaderEpoch);
  CHECK(builder.add(*kafka::BatchView::parse(batch)).ok());
  ObjectBuilder::Built lost = std::move(builder).finish({}, "");
  lost.entry.set_end(end.value());
  lost.entry.set_max_timestamp(manifest.written_ms());
  const ObjectName name{next.version, next.epoch, first};
  append(manifest, next.folder + name.text(random.next(), kRecordsSuffix), lost,
         WallTime{std::chrono::milliseconds(manifest.written_ms())});
  manifest.set_lost_end(end.value());
}

absl::Status append_closing_markers(Store& store, Manifest& manifest, const NextManifest& next,
                                    Random& random) {
  ASSIGN_OR_RETURN(const std::optional<ObjectBuilder::Built> markers,
                   closing_markers(store, manifest));
  if (!markers.has_value()) return absl::OkStatus();
  const ObjectName name{next.version, next.epoch, end_of(manifest)};
  const std::string key = next.folder + name.text(random.next(), kRecordsSuffix);
  RETURN_IF_ERROR(store.put(key, markers->bytes));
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
    const Offset from = end_of(manifest);
    ObjectBuilder builder(settings.block_bytes, settings.object_bytes + 2 * kUploadReadBytes);
    const absl::Status read = add_batches(replica, from, end, settings.object_bytes, builder);
    if (absl::IsDataLoss(read) && i > 0) break;
    RETURN_IF_ERROR(read);
    if (builder.size() == 0 && i > 0) break;
    if (builder.size() == 0) return absl::AbortedError("no whole batch is due");
    if (builder.first() > from || (builder.first() < from && !manifest.objects().empty())) {
      return absl::DataLossError(absl::StrCat("no batch begins at offset ", from.value()));
    }
    ASSIGN_OR_RETURN(const TierFacts facts, replica.facts(next.epoch, from, builder.end()));
    const ObjectBuilder::Built object = std::move(builder).finish(facts.aborted, facts.producers);
    const ObjectName name{next.version, next.epoch, from};
    const std::string key = next.folder + name.text(random->next(), kRecordsSuffix);
    // The store checks the bytes as they arrive. The read shows that they can be found again.
    absl::Status stored = store.put(key, object.bytes);
    if (stored.ok()) stored = read_footer(store, key, object.entry).status();
    INJECTED_BUG("tier: commits an upload that failed", stored = absl::OkStatus());
    if (!stored.ok()) {
      if (i > 0) break;  // the earlier objects can still be committed
      return stored;
    }
    append(manifest, key, object, now);
  }
  return write_manifest(store, next, std::move(manifest), *random);
}

absl::StatusOr<Written> import(Store& store, const std::string& from, const NextManifest& next,
                               Offset local_start) {
  ASSIGN_OR_RETURN(const std::optional<FoundManifest> found, find_import(store, from, local_start));
  const std::unique_ptr<Random> random = seeded_random(next.seed);
  Manifest manifest = next.head;
  if (found.has_value()) {
    LOG(INFO) << "importing " << store.url() << found->manifest.key();
    take_objects(found->manifest, manifest);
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
    if (!manifest.objects().empty()) append_lost(manifest, next, local_start, *random);
  }
  return write_manifest(store, next, std::move(manifest), *random);
}

absl::Status inherit_producers(Store& store, const metadata::TierState& state,
                               const TierSource& replica, Offset below) {
  ASSIGN_OR_RETURN(
      const Manifest manifest,
      read_manifest(store, state.manifest, static_cast<uint64_t>(state.manifest_bytes)));
  for (int i = manifest.objects_size(); i-- > 0 && !manifest.objects(i).foreign_producers();) {
    const std::string key = key_of(manifest, manifest.objects(i));
    const absl::StatusOr<proto::TierFooter> footer = read_footer(store, key, manifest.objects(i));
    const absl::StatusOr<std::string> snapshot =
        footer.ok() ? read_producers(store, key, *footer) : footer.status();
    if (snapshot.ok()) return replica.inherit_producers(below, *snapshot);
    if (!absl::IsDataLoss(snapshot.status())) return snapshot.status();
    // Waiting would stop the partition for good.
    LOG(WARNING) << snapshot.status().message() << "; a retry of its batches may be stored twice";
    if (manifest.objects_size() - i == kMaxDamagedSnapshots) break;
  }
  return replica.inherit_producers(below, "");
}

absl::Status sweep(Store& store, const std::string& folder, const Manifest& manifest,
                   int64_t version, LeaderEpoch epoch) {
  absl::flat_hash_set<std::string> in_use = {manifest.key()};
  for (const proto::TierObject& object : manifest.objects())
    in_use.insert(key_of(manifest, object));
  const auto is_garbage = [&](const std::string& key) {
    const std::optional<ObjectName> name = ObjectName::parse(key);
    if (!name.has_value() || in_use.contains(key)) return false;
    INJECTED_BUG("tier: a sweep deletes whatever it does not know", return true);
    return name->version <= version || name->epoch < epoch;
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
