#include "broker/tier/jobs.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/tier/objects/names.h"
#include "common/probe.h"
#include "common/random.h"
#include "common/status.h"
#include "kafka/records/builder.h"

namespace barnabas::tier {
namespace {

constexpr size_t kUploadReadBytes = size_t{1} << 20;

void take_objects(const Manifest& from, Manifest& into) {
  const Offset start{into.start()};
  into.set_start(from.start());
  *into.mutable_folders() = from.folders();
  *into.mutable_objects() = from.objects();
  *into.mutable_epochs() = from.epochs();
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
absl::Status add_batches(partition::Partition& replica, Offset from, Offset end, size_t max_bytes,
                         ObjectBuilder& builder) {
  while (from < end && builder.size() < max_bytes) {
    const absl::StatusOr<Buffer> bytes =
        replica.read_log(from, std::min(kUploadReadBytes, max_bytes - builder.size()), end);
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
                               partition::Partition& replica, const Manifest& previous,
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
    ASSIGN_OR_RETURN(const partition::TierFacts facts,
                     replica.tier_facts(next.epoch, from, builder.end()));
    const ObjectBuilder::Built object = std::move(builder).finish(facts.aborted, facts.producers);
    const ObjectName name{next.version, next.epoch, from};
    const std::string key = next.folder + name.text(random->next(), kRecordsSuffix);
    // The store checks the bytes as they arrive. The read shows that they can be found again.
    absl::Status stored = store.put(key, object.bytes);
    if (stored.ok()) stored = read_footer(store, key, object.entry).status();
    if (!stored.ok() && !planted("tier: commits an upload that failed")) {
      if (i > 0) break;  // the earlier objects can still be committed
      return stored;
    }
    append(manifest, key, object, now);
  }
  return write_manifest(store, next, std::move(manifest), *random);
}

absl::StatusOr<Written> import(Store& store, const std::string& from, const NextManifest& next) {
  std::vector<storage::ObjectEntry> listing;
  RETURN_IF_ERROR(store.list(from, [&](const std::vector<storage::ObjectEntry>& page) {
    listing.insert(listing.end(), page.begin(), page.end());
    return absl::OkStatus();
  }));
  ASSIGN_OR_RETURN(const std::optional<FoundManifest> found, find_newest_manifest(store, listing));
  Manifest manifest = next.head;
  if (found.has_value()) {
    LOG(INFO) << "importing " << store.url() << found->manifest.key() << "; "
              << found->missing.size() << " of its objects are missing";
    take_objects(found->manifest, manifest);
    if (found->manifest.topic_id() != manifest.topic_id()) {
      for (proto::TierObject& object : *manifest.mutable_objects()) {
        object.set_foreign_producers(!planted("tier: a restore keeps the producer ids"));
      }
    }
  }
  return write_manifest(store, next, std::move(manifest), *seeded_random(next.seed));
}

absl::Status inherit_producers(Store& store, const metadata::TierState& state,
                               partition::Partition& replica, Offset below) {
  const auto load = [&]() -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(
        const Manifest manifest,
        read_manifest(store, state.manifest, static_cast<uint64_t>(state.manifest_bytes)));
    if (manifest.objects().empty()) return "";
    const proto::TierObject& newest = *manifest.objects().rbegin();
    if (newest.foreign_producers()) return "";
    const std::string key = key_of(manifest, newest);
    ASSIGN_OR_RETURN(const proto::TierFooter footer, read_footer(store, key, newest));
    return read_producers(store, key, footer);
  };
  ASSIGN_OR_RETURN(const std::string snapshot, load());
  return replica.inherit_producers(below, snapshot);
}

absl::Status sweep(Store& store, const std::string& folder, const Manifest& manifest,
                   int64_t version, LeaderEpoch epoch) {
  absl::flat_hash_set<std::string> in_use = {manifest.key()};
  for (const proto::TierObject& object : manifest.objects())
    in_use.insert(key_of(manifest, object));
  const auto is_garbage = [&](const std::string& key) {
    const std::optional<ObjectName> name = ObjectName::parse(key);
    if (!name.has_value() || in_use.contains(key)) return false;
    return name->version <= version || name->epoch < epoch ||
           planted("tier: a sweep deletes whatever it does not know");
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
