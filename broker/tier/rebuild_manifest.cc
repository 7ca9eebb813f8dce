#include <absl/strings/str_cat.h>

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/tier/objects/names.h"
#include "broker/tier/rebuild.h"
#include "common/status.h"

namespace barnabas::tier {
namespace {

using KnownObject = const KnownFooters::value_type*;
using EpochStarts = std::map<Offset, LeaderEpoch>;

// A range of the new manifest.
struct TierPiece {
  Offset first;
  Offset end;
  KnownObject object = nullptr;  // null: the folder has none
  bool has_rival = false;        // another object has some of these records
};

absl::Status unrecoverable(const NextManifest& next, const std::string& why, Offset end) {
  return absl::DataLossError(absl::StrCat(
      why, ". Put the manifest back, or give up the earlier records: barnabas topic trim ",
      next.head.topic(), " -p ", next.head.partition(), " --before ", end.value()));
}

// The readable objects that a commit up to `version` may have listed.
absl::StatusOr<std::vector<KnownObject>> read_footers(Store& store, const std::string& folder,
                                                      int64_t version, KnownFooters& footers) {
  std::vector<storage::ObjectEntry> listing;
  RETURN_IF_ERROR(store.list(folder, [&](const std::vector<storage::ObjectEntry>& page) {
    listing.insert(listing.end(), page.begin(), page.end());
    return absl::OkStatus();
  }));
  std::vector<KnownObject> objects;
  for (const storage::ObjectEntry& entry : listing) {
    const std::optional<ObjectName> name = ObjectName::parse(entry.key);
    if (name.has_value() && name->version > version + 1) {
      return absl::AbortedError("the store has later versions");  // S76
    }
    if (!name.has_value() || name->version > version) continue;
    if (!entry.key.ends_with(kRecordsSuffix)) continue;
    if (!footers.contains(entry.key)) {
      absl::StatusOr<DescribedObject> described = describe_object(store, entry);
      if (absl::IsDataLoss(described.status())) continue;
      RETURN_IF_ERROR(described.status());
      footers[entry.key] = *std::move(described);
    }
    objects.push_back(&*footers.find(entry.key));
  }
  return objects;
}

// Covers the tier from its end. An upload that was never committed can have other records, after an
// unclean election. The committed one for the same offsets then has a later version or epoch.
std::vector<TierPiece> choose_pieces(std::vector<KnownObject> objects, const LostManifest& lost) {
  const auto first_of = [](KnownObject object) { return Offset{object->second.entry.first()}; };
  const auto last_of = [](KnownObject object) { return Offset{object->second.entry.end()}; };
  const auto age_of = [](KnownObject object) {
    const ObjectName name = *ObjectName::parse(object->first);
    return std::tuple(name.version, name.epoch, object->first);
  };
  std::ranges::sort(objects, {}, last_of);
  std::vector<TierPiece> pieces;
  std::vector<KnownObject> holders;  // of the offset before `end`
  for (Offset end = lost.tier.end; end > lost.tier.start; end = pieces.back().first) {
    for (; !objects.empty() && last_of(objects.back()) >= end; objects.pop_back()) {
      holders.push_back(objects.back());
    }
    std::erase_if(holders, [&](KnownObject object) {
      return first_of(object) >= end || (!lost.may_cut && last_of(object) != end);
    });
    const Offset next_end = objects.empty() ? Offset{0} : last_of(objects.back());
    if (holders.empty()) {
      pieces.push_back({std::max(lost.tier.start, next_end), end});
      continue;
    }
    const KnownObject newest = std::ranges::max(holders, {}, age_of);
    const Offset first = first_of(newest);
    pieces.push_back({first, end, newest, holders.size() > 1 || next_end > first});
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

absl::Status add_epochs(Store& store, const TierSource& replica, const LostManifest& lost,
                        const NextManifest& next, const std::vector<TierPiece>& pieces,
                        Manifest& manifest) {
  const Offset local = std::max(lost.local_start, lost.tier.start);
  ASSIGN_OR_RETURN(EpochStarts starts, replica.epochs(next.epoch, local, lost.tier.end));
  if (local > lost.tier.start) {
    ASSIGN_OR_RETURN(EpochStarts stored, EpochSearch(store, pieces, lost.tier.start, local).run());
    starts.merge(stored);
  }
  for (const auto& [start, epoch] : starts) {
    if (start >= lost.tier.end) break;
    if (!manifest.epochs().empty() && epoch.value() <= manifest.epochs().rbegin()->epoch())
      continue;
    Manifest::Epoch& added = *manifest.add_epochs();
    added.set_epoch(epoch.value());
    added.set_start(start.value());
  }
  // S44 compares each new leader's log with this epoch.
  if (epoch_at(manifest, advance(lost.tier.end, int64_t{-1})) == lost.tier.last_epoch) {
    return absl::OkStatus();
  }
  return absl::DataLossError("the objects end in another leader epoch than the committed ones");
}

}  // namespace

absl::StatusOr<Written> rebuild_manifest(Store& store, const TierSource& replica,
                                         const LostManifest& lost, const NextManifest& next,
                                         KnownFooters& footers) {
  const std::unique_ptr<Random> random = seeded_random(next.seed);
  ASSIGN_OR_RETURN(std::vector<KnownObject> objects,
                   read_footers(store, next.folder, lost.tier.version, footers));
  const std::vector<TierPiece> pieces = choose_pieces(std::move(objects), lost);
  for (auto piece = pieces.rbegin(); piece != pieces.rend(); ++piece) {
    if (piece->object != nullptr || piece->first >= lost.local_start) continue;
    const Offset end = std::min(piece->end, lost.local_start);
    return unrecoverable(
        next, absl::StrCat("no object has offsets ", piece->first.value(), " to ", end.value() - 1),
        end);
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
    listed.entry.set_end(piece.end.value());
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
