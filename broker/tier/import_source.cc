#include "broker/tier/import_source.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "broker/tier/objects/names.h"
#include "broker/tier/rebuild.h"
#include "common/status.h"
#include "metadata/tiered_store.h"

namespace barnabas::tier {
namespace {

using ImportSource = absl::StatusOr<std::optional<FoundManifest>>;

ImportSource find_in_folder(Store& store, const std::string& folder, Offset reach,
                            bool is_restore = false) {
  std::vector<storage::ObjectEntry> listing;
  RETURN_IF_ERROR(store.list(folder, [&](const std::vector<storage::ObjectEntry>& page) {
    listing.insert(listing.end(), page.begin(), page.end());
    return absl::OkStatus();
  }));
  ImportSource found = find_newest_manifest(store, listing, reach);
  const auto has_records = [](const storage::ObjectEntry& entry) {
    return entry.key.ends_with(kRecordsSuffix);
  };
  if (!found.ok() || found->has_value() || std::ranges::none_of(listing, has_records)) return found;
  // A recovered log that starts at 0 needs no object, and these may be of a failed first upload.
  if (reach == Offset{0}) return is_restore ? derive_manifest(store, listing) : found;
  found = derive_manifest(store, listing, reach);
  if (found.ok() ? found->has_value() : !absl::IsDataLoss(found.status())) return found;
  // Going on would declare records lost that may be intact.
  return absl::FailedPreconditionError(absl::StrCat(
      folder, " has damaged objects and no manifest; put them back. ", found.status().message()));
}

// The end of the offsets that a derived manifest lists as lost before its first object.
Offset leading_gap(const FoundManifest& found) {
  const bool has_gap = is_derived(found) && !found.missing.empty() && found.missing.front() == 0;
  return Offset{has_gap ? found.manifest.objects(0).end() : 0};
}

// Searches the owner's last generation of the topic, unless that is older than `least`. Enabling
// tiering again gave up the earlier ones. `partition` is the last part of a folder, such as "0/".
ImportSource find_at_owner(Store& store, const Uuid& owner, const metadata::TierName& least,
                           const std::string& partition, Offset reach) {
  ASSIGN_OR_RETURN(const std::vector<std::string> folders, store.folders(owner.text() + "/"));
  std::optional<int32_t> last;
  for (const std::string& folder : folders) {
    const std::optional<metadata::TierName> name = metadata::tier_name_of(folder);
    if (name.has_value() && name->topic == least.topic &&
        name->generation >= last.value_or(least.generation)) {
      last = name->generation;
    }
  }
  if (!last.has_value()) return std::nullopt;
  return find_in_folder(store, metadata::tier_folder(owner.text(), least.topic, *last) + partition,
                        reach);
}

ImportSource search_owners(Store& store, const std::string& from, const Uuid& topic,
                           Offset local_start) {
  const std::optional<metadata::TierName> name = metadata::tier_name_of(from);
  const bool is_restore = !name.has_value() || name->topic != topic;
  const metadata::TierName least = is_restore ? metadata::TierName{topic, 0} : *name;
  const std::string partition = from.substr(from.find('/', from.find('/') + 1) + 1);
  const Uuid named_owner = metadata::owner_of_tier_key(from).value_or(Uuid());
  ImportSource found = std::nullopt;
  if (is_restore) {
    found = find_in_folder(store, from, local_start, is_restore);
  } else if (!named_owner.is_none()) {
    found = find_at_owner(store, named_owner, least, partition, local_start);
  }
  const auto reaches = [&](const ImportSource& one) {
    return one.ok() && one->has_value() && end_of((*one)->manifest) >= local_start;
  };
  // kFailedPrecondition: the store has nothing of that owner, or no manifest.
  if (!found.ok() && !absl::IsFailedPrecondition(found.status())) return found;
  // Another owner may be a rehearsal with other records, so it counts only if the log needs it.
  if (local_start == Offset{0} || (reaches(found) && !is_derived(**found))) return found;

  // The local log shows that uploads were committed up to `local_start`. So the metadata is older
  // than an earlier recovery, the end of a restore, or the first owner.
  ASSIGN_OR_RETURN(const std::vector<Uuid> owners, store.owners());
  std::map<Offset, Uuid> starts;  // of each owner's records
  const auto note_start = [&](const Uuid& owner, const ImportSource& one) {
    if (!one.ok() || !one->has_value() || (*one)->manifest.objects().empty()) return;
    starts.emplace(std::max(Offset{(*one)->manifest.start()}, leading_gap(**one)), owner);
  };
  note_start(named_owner, found);
  for (const Uuid& owner : owners) {
    if (owner == named_owner) continue;
    ImportSource other = find_at_owner(store, owner, least, partition, local_start);
    if (absl::IsDataLoss(other.status()) || absl::IsFailedPrecondition(other.status())) continue;
    RETURN_IF_ERROR(other.status());
    note_start(owner, other);
    // A derived manifest lacks the objects that its owner had imported, so it is the last choice.
    if (reaches(other) && is_derived(**other) && found.ok() && found->has_value()) continue;
    if (reaches(other) &&
        (!reaches(found) || (*other)->manifest.written_ms() > (*found)->manifest.written_ms())) {
      found = std::move(other);
    }
  }
  // Only the lost manifest proves which of another owner's records belong in the gap.
  if (found.ok() && found->has_value() && !starts.empty() &&
      starts.begin()->first < leading_gap(**found)) {
    return absl::FailedPreconditionError(absl::StrCat(
        (*found)->manifest.folders(0), " has no manifest, and the offsets below ",
        leading_gap(**found).value(), " are in the folder of owner ", starts.begin()->second.text(),
        ". Put the manifest back, or move this partition out of that folder to go on without "
        "them"));
  }
  return found;
}

}  // namespace

ImportSource find_import(Store& store, const std::string& from, const std::string& topic_id,
                         Offset local_start) {
  ImportSource found =
      search_owners(store, from, Uuid::from_bytes(topic_id).value_or(Uuid()), local_start);
  if (!found.ok()) return annotate(found.status(), "cannot import " + from);
  return found;
}

}  // namespace barnabas::tier
