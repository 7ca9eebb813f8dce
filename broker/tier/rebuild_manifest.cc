#include <absl/strings/str_cat.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/tier/objects/names.h"
#include "broker/tier/rebuild.h"
#include "common/status.h"
#include "metadata/tiered_store.h"
#include "storage/remote/owned_store.h"

namespace barnabas::tier {
namespace {

using KnownObject = const KnownFooters::value_type*;
using EpochStarts = std::map<Offset, LeaderEpoch>;

// A range of the new manifest.
struct TierPiece {
  Offset first;
  Offset end;
  KnownObject object = nullptr;  // null: the folder has none
  bool has_rival = false;        // it is not imported, and another has some of its records
};

absl::Status unrecoverable(const NextManifest& next, const std::string& why, Offset end) {
  return absl::DataLossError(absl::StrCat(
      why, ". Put the manifest back, or give up the earlier records: barnabas topic trim ",
      next.head.topic(), ":", next.head.partition(), " --before ", end.value()));
}

std::string why_no_object(const metadata::TierState& tier, Offset first, Offset end) {
  const std::string offsets = absl::StrCat("offsets ", first.value(), " to ", end.value() - 1);
  if (first >= tier.foreign_end) return "no object has " + offsets;
  if (tier.foreign_folder.empty()) {
    return offsets +
           " were imported below metadata.version 10, so only the lost manifest names their folder";
  }
  return absl::StrCat(offsets, " were imported from ", tier.foreign_folder,
                      ", whose objects and manifests no longer lead to them");
}

using Listing = std::vector<storage::ObjectEntry>;

absl::StatusOr<Listing> list_folder(Store& store, const std::string& folder) {
  Listing listing;
  RETURN_IF_ERROR(store.list(folder, [&](const Listing& page) {
    listing.insert(listing.end(), page.begin(), page.end());
    return absl::OkStatus();
  }));
  return listing;
}

// Adds the object if it is readable. Its records from `end` on do not count.
absl::Status add_described(Store& store, const storage::ObjectEntry& listed, Offset end,
                           KnownFooters& footers, std::vector<KnownObject>& objects) {
  if (!footers.contains(listed.key)) {
    absl::StatusOr<DescribedObject> described = describe_object(store, listed);
    if (absl::IsDataLoss(described.status())) return absl::OkStatus();
    RETURN_IF_ERROR(described.status());
    footers[listed.key] = *std::move(described);
  }
  KnownFooters::value_type& known = *footers.find(listed.key);
  if (proto::TierObject& entry = known.second.entry; end.value() < entry.end()) {
    entry.set_end(end.value());
    entry.set_cut(true);
  }
  objects.push_back(&known);
  return absl::OkStatus();
}

// The objects that a commit up to `version` may have listed.
absl::Status add_own_objects(Store& store, const std::string& folder, int64_t version,
                             KnownFooters& footers, std::vector<KnownObject>& objects) {
  ASSIGN_OR_RETURN(const Listing listing, list_folder(store, folder));
  for (const storage::ObjectEntry& entry : listing) {
    const std::optional<ObjectName> name = ObjectName::parse(entry.key);
    if (!name.has_value()) continue;
    if (name->version > version + 1) return absl::AbortedError("the store is newer");  // S76
    if (name->version > version || !entry.key.ends_with(kRecordsSuffix)) continue;
    RETURN_IF_ERROR(add_described(store, entry, Offset{INT64_MAX}, footers, objects));
  }
  return absl::OkStatus();
}

// The objects of the import's source, and those that it had imported itself. The source may have
// run on, so its records from the end of the import on are not this partition's.
absl::Status add_imported_objects(Store& store, const metadata::TierState& tier,
                                  KnownFooters& footers, std::vector<KnownObject>& objects) {
  if (tier.foreign_folder.empty() || tier.foreign_end <= tier.start) return absl::OkStatus();
  // The store has neither the marker of such an owner nor any of its objects.
  const auto unless_gone = [](absl::Status status) {
    return storage::OwnedStore::lacks_marker(status) ? absl::OkStatus() : status;
  };
  absl::StatusOr<Listing> listing = list_folder(store, tier.foreign_folder);
  if (!listing.ok()) return unless_gone(listing.status());
  const absl::StatusOr<std::optional<FoundManifest>> source = find_newest_manifest(store, *listing);
  if (!absl::IsDataLoss(source.status())) RETURN_IF_ERROR(source.status());
  if (source.ok() && source->has_value()) {
    const Manifest& manifest = (*source)->manifest;
    for (const proto::TierObject& object : manifest.objects()) {
      std::string key = key_of(manifest, object);
      if (!key.starts_with(tier.foreign_folder))
        listing->push_back({std::move(key), object.size()});
    }
  }
  for (const storage::ObjectEntry& entry : *listing) {
    const std::optional<ObjectName> name = ObjectName::parse(entry.key);
    if (!name.has_value() || name->offset >= tier.foreign_end) continue;
    if (!entry.key.ends_with(kRecordsSuffix)) continue;
    RETURN_IF_ERROR(unless_gone(add_described(store, entry, tier.foreign_end, footers, objects)));
  }
  return absl::OkStatus();
}

// Covers the tier from its end. An upload that was never committed can have other records, after an
// unclean election. The committed one for the same offsets then has a later version or epoch.
// An object in `folder` replaces an imported one.
std::vector<TierPiece> choose_pieces(std::vector<KnownObject> objects, const LostManifest& lost,
                                     const std::string& folder) {
  const auto first_of = [](KnownObject object) { return Offset{object->second.entry.first()}; };
  const auto last_of = [](KnownObject object) { return Offset{object->second.entry.end()}; };
  const auto age_of = [&](KnownObject object) {
    const ObjectName name = *ObjectName::parse(object->first);
    return std::tuple(object->first.starts_with(folder), name.version, name.epoch, object->first);
  };
  std::ranges::sort(objects, {}, last_of);
  std::vector<TierPiece> pieces;
  std::vector<KnownObject> holders;  // of the offset before `end`
  for (Offset end = lost.tier.end; end > lost.tier.start; end = pieces.back().first) {
    for (; !objects.empty() && last_of(objects.back()) >= end; objects.pop_back()) {
      holders.push_back(objects.back());
    }
    std::erase_if(holders, [&](KnownObject object) { return first_of(object) >= end; });
    const Offset next_end = objects.empty() ? Offset{0} : last_of(objects.back());
    if (holders.empty()) {
      pieces.push_back({std::max(lost.tier.start, next_end), end});
      continue;
    }
    const KnownObject newest = std::ranges::max(holders, {}, age_of);
    const Offset first = first_of(newest);
    const bool has_rival = holders.size() > 1 || next_end > first;
    pieces.push_back({first, end, newest, has_rival && newest->first.starts_with(folder)});
  }
  std::ranges::reverse(pieces);
  return pieces;
}

// Finds where the leader epochs begin. They only grow, so a bisection reads few blocks.
class EpochSearch {
 public:
  EpochSearch(Store& store, const std::vector<TierPiece>& pieces, Offset from, Offset below)
      : store_(store) {
    for (const TierPiece& piece : pieces) {
      if (piece.object == nullptr) continue;
      const auto& blocks = piece.object->second.footer.blocks();
      for (int i = 0; i < blocks.size(); ++i) {
        if (blocks[i].end() > from.value() &&
            Offset{blocks[i].first()} < std::min(piece.end, below)) {
          blocks_.emplace_back(piece.object, i);
        }
      }
    }
  }

  absl::StatusOr<EpochStarts> run() {
    if (blocks_.empty()) return starts_;
    ASSIGN_OR_RETURN(const LeaderEpoch first, read(0));
    ASSIGN_OR_RETURN(const LeaderEpoch last, read(blocks_.size() - 1));
    RETURN_IF_ERROR(search(0, first, blocks_.size() - 1, last));
    return starts_;
  }

 private:
  // Notes the epochs of a block, and returns its last one.
  absl::StatusOr<LeaderEpoch> read(size_t index) {
    const auto [object, block] = blocks_[index];
    ASSIGN_OR_RETURN(const std::string bytes,
                     read_block(store_, object->first, object->second.footer, block));
    LeaderEpoch last = kNoLeaderEpoch;
    for (kafka::BatchStream batches(bytes); const auto batch = batches.next();) {
      if (batch->leader_epoch() > last)
        starts_[batch->base_offset()] = last = batch->leader_epoch();
    }
    return last;
  }

  absl::Status search(size_t low, LeaderEpoch at_low, size_t high, LeaderEpoch at_high) {
    if (at_low == at_high || high - low < 2) return absl::OkStatus();
    const size_t middle = low + (high - low) / 2;
    ASSIGN_OR_RETURN(const LeaderEpoch at_middle, read(middle));
    RETURN_IF_ERROR(search(low, at_low, middle, at_middle));
    return search(middle, at_middle, high, at_high);
  }

  Store& store_;
  std::vector<std::pair<KnownObject, int>> blocks_;
  EpochStarts starts_;
};

void list_epochs(const EpochStarts& starts, Offset end, Manifest& manifest) {
  for (const auto& [start, epoch] : starts) {
    if (start >= end) break;
    if (!manifest.epochs().empty() && epoch.value() <= manifest.epochs().rbegin()->epoch())
      continue;
    Manifest::Epoch& added = *manifest.add_epochs();
    added.set_epoch(epoch.value());
    added.set_start(start.value());
  }
}

absl::Status add_epochs(Store& store, const TierSource& replica, const LostManifest& lost,
                        const NextManifest& next, const std::vector<TierPiece>& pieces,
                        Manifest& manifest) {
  const Offset local = std::max(lost.local_start, lost.tier.start);
  ASSIGN_OR_RETURN(EpochStarts starts, replica.epochs(next.epoch, local, lost.tier.end));
  if (local > lost.tier.start) {
    ASSIGN_OR_RETURN(EpochStarts stored, EpochSearch(store, pieces, lost.tier.start, local).run());
    starts.merge(stored);
  }
  list_epochs(starts, lost.tier.end, manifest);
  // S44 compares each new leader's log with this epoch.
  if (epoch_at(manifest, advance(lost.tier.end, int64_t{-1})) == lost.tier.last_epoch) {
    return absl::OkStatus();
  }
  return absl::DataLossError("the objects end in another leader epoch than the committed ones");
}

ObjectName name_of_known(KnownObject object) { return *ObjectName::parse(object->first); }

// The readable objects that a commit may have listed, by offset, and then the newest first. A
// leader that writes a version shows that no earlier leader has committed it (S43).
absl::StatusOr<std::vector<KnownObject>> import_candidates(Store& store, const Listing& listing,
                                                           KnownFooters& footers) {
  std::vector<KnownObject> objects;
  std::map<int64_t, int32_t> last_epochs;  // by version
  for (const storage::ObjectEntry& entry : listing) {
    const std::optional<ObjectName> name = ObjectName::parse(entry.key);
    if (!name.has_value() || !entry.key.ends_with(kRecordsSuffix)) continue;
    last_epochs[name->version] = std::max(last_epochs[name->version], name->epoch.value());
    RETURN_IF_ERROR(add_described(store, entry, Offset{INT64_MAX}, footers, objects));
  }
  std::erase_if(objects, [&](KnownObject object) {
    const ObjectName name = name_of_known(object);
    const proto::TierObject& entry = object->second.entry;
    return name.epoch.value() < last_epochs[name.version] || entry.first() < 0 ||
           entry.end() <= entry.first();
  });
  std::ranges::sort(objects, std::greater(), [](KnownObject object) {
    const proto::TierObject& entry = object->second.entry;
    return std::tuple(-entry.first(), name_of_known(object).version, entry.end(), object->first);
  });
  return objects;
}

// Follows the objects from the first one, and takes the newest at each offset.
absl::StatusOr<std::vector<TierPiece>> chain_pieces(Store& store,
                                                    const std::vector<KnownObject>& objects,
                                                    Offset reach) {
  std::vector<TierPiece> pieces;
  for (const KnownObject object : objects) {
    const Offset first{object->second.entry.first()};
    const Offset end = !pieces.empty() ? pieces.back().end : reach > Offset{0} ? Offset{0} : first;
    if (first < end) continue;
    if (first > end && reach > Offset{0} && end >= reach) break;
    // An earlier leader's object can follow a repair. It cannot follow records of a later epoch:
    // an unclean election has then replaced its records.
    const LeaderEpoch writer = name_of_known(object).epoch;
    if (!pieces.empty() && writer < name_of_known(pieces.back().object).epoch) {
      ASSIGN_OR_RETURN(const EpochStarts before,
                       EpochSearch(store, {pieces.back()}, Offset{end.value() - 1}, end).run());
      if (!before.empty() && before.rbegin()->second > writer) continue;
    }
    if (first > end) pieces.push_back({end, first});
    pieces.push_back({first, Offset{object->second.entry.end()}, object});
  }
  return pieces;
}

// An unreadable object between others shows as a gap. Before or after them, it would go unnoticed.
absl::Status check_outer_objects(const Listing& listing, const KnownFooters& footers,
                                 const std::vector<TierPiece>& pieces) {
  for (const storage::ObjectEntry& entry : listing) {
    const std::optional<ObjectName> name = ObjectName::parse(entry.key);
    if (!name.has_value() || !entry.key.ends_with(kRecordsSuffix) || footers.contains(entry.key)) {
      continue;
    }
    if (pieces.empty() || name->offset < pieces.front().first ||
        name->offset >= pieces.back().end) {
      return absl::DataLossError(absl::StrCat(
          entry.key, " is damaged, and no manifest lists it. Put it back, or delete it to go on ",
          "without its records, which start at offset ", name->offset.value()));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::optional<FoundManifest>> derive_manifest(Store& store, const Listing& listing,
                                                             Offset reach) {
  KnownFooters footers;
  ASSIGN_OR_RETURN(const auto objects, import_candidates(store, listing, footers));
  ASSIGN_OR_RETURN(const std::vector<TierPiece> pieces, chain_pieces(store, objects, reach));
  RETURN_IF_ERROR(check_outer_objects(listing, footers, pieces));
  if (pieces.empty()) return std::nullopt;
  const std::string folder = folder_of(pieces.back().object->first);
  FoundManifest found;
  Manifest& manifest = found.manifest;
  if (const auto name = metadata::tier_name_of(folder)) manifest.set_topic_id(name->topic.bytes());
  manifest.set_start(pieces.front().first.value());
  for (const TierPiece& piece : pieces) {
    if (piece.object != nullptr) {
      append(manifest, piece.object->first, {"", piece.object->second.entry, {}}, WallTime());
      continue;
    }
    found.missing.push_back(manifest.objects_size());
    append(manifest, folder + ObjectName{.offset = piece.first}.text(0, kRecordsSuffix),
           absent_object(piece.first, piece.end, /*newest_ms=*/-1), WallTime());
  }
  const Offset end = pieces.back().end;
  ASSIGN_OR_RETURN(const EpochStarts starts, EpochSearch(store, pieces, Offset{0}, end).run());
  list_epochs(starts, end, manifest);
  if (!is_encodable(manifest)) return absl::DataLossError(folder + " has invalid objects");
  return found;
}

absl::StatusOr<Written> rebuild_manifest(Store& store, const TierSource& replica,
                                         const LostManifest& lost, const NextManifest& next,
                                         KnownFooters& footers) {
  const std::unique_ptr<Random> random = seeded_random(next.seed);
  std::vector<KnownObject> objects;
  RETURN_IF_ERROR(add_own_objects(store, next.folder, lost.tier.version, footers, objects));
  RETURN_IF_ERROR(add_imported_objects(store, lost.tier, footers, objects));
  const std::vector<TierPiece> pieces = choose_pieces(std::move(objects), lost, next.folder);
  for (auto piece = pieces.rbegin(); piece != pieces.rend(); ++piece) {
    if (piece->object != nullptr || piece->first >= lost.local_start) continue;
    const Offset end = std::min(piece->end, lost.local_start);
    return unrecoverable(next, why_no_object(lost.tier, piece->first, end), end);
  }
  Manifest manifest = next.head;
  // An unknown age counts from the newest record, so that retention deletes nothing early.
  const WallTime newest{std::chrono::milliseconds(lost.tier.newest_ms)};
  std::vector<std::pair<KnownObject, std::string>> copies;
  for (const TierPiece& piece : pieces) {
    ObjectBuilder::Built listed = absent_object(piece.first, piece.end, lost.tier.newest_ms);
    const bool keeps_key = piece.object != nullptr && !piece.has_rival;
    const std::string key =
        keeps_key ? piece.object->first : new_records_key(next, piece.first, *random);
    if (piece.object != nullptr) listed.entry = piece.object->second.entry;
    if (piece.end.value() < listed.entry.end()) listed.entry.set_cut(true);
    listed.entry.set_end(piece.end.value());
    // S42: a restored topic has another id than its source.
    const std::optional<metadata::TierName> name = metadata::tier_name_of(key);
    listed.entry.set_foreign_producers(name.has_value() &&
                                       name->topic.bytes() != manifest.topic_id());
    append(manifest, key, listed, newest);
    if (piece.has_rival) copies.emplace_back(piece.object, key);
  }
  absl::Status epochs = add_epochs(store, replica, lost, next, pieces, manifest);
  if (absl::IsDataLoss(epochs)) {
    return unrecoverable(next, std::string(epochs.message()), lost.local_start);
  }
  RETURN_IF_ERROR(epochs);
  // S43: the rival may be the committed one, and a late sweep may still delete this one.
  for (const auto& [object, key] : copies) {
    ASSIGN_OR_RETURN(const std::string bytes,
                     store.get(object->first, 0, object->second.entry.size()));
    RETURN_IF_ERROR(put_object(store, next, key, bytes));
    RETURN_IF_ERROR(read_footer(store, key, object->second.entry).status());
  }
  return write_manifest(store, next, std::move(manifest), *random);
}

}  // namespace barnabas::tier
