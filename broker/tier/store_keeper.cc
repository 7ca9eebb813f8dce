#include "broker/tier/store_keeper.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/tier/jobs.h"
#include "common/probe.h"
#include "metadata/tiered_store.h"
#include "storage/remote/owned_store.h"

namespace barnabas::tier {
namespace {

constexpr Duration kRecheckMismatch = std::chrono::seconds(2);
constexpr std::chrono::milliseconds kMaxDeleteDelay = std::chrono::hours(24);
constexpr int kMaxEmptiedPerMessage = 1000;
constexpr size_t kMaxWitnesses = 8;

bool empties_deleted_tiers(const metadata::Image& image, BrokerId self) {
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker.fenced && metadata::has_tiered_store(broker)) return id == self;
  }
  return false;
}

// A random sample of the committed manifests.
std::vector<std::string> draw_witnesses(const metadata::Image& image, Random& random) {
  std::vector<std::string> keys;
  uint64_t seen = 0;
  const auto draw_from = [&](const metadata::PartitionList& partitions) {
    for (size_t i = 0; i < partitions.size() && partitions[i].tier; ++i) {
      const std::string& key = partitions[i].tier->manifest;
      if (!key.starts_with(metadata::tier_owner(image))) continue;
      if (++seen <= kMaxWitnesses) {
        keys.push_back(key);
      } else if (const uint64_t place = random.below(seen); place < kMaxWitnesses) {
        keys[place] = key;
      }
    }
  };
  for (const auto& [name, id] : image.topics_by_name()) draw_from(image.topic(id)->partitions);
  for (const auto& [id, trashed] : image.trash()) draw_from(trashed.topic.partitions);
  return keys;
}

struct MarkerCheck {
  absl::Status status;
  bool refreshed = false;
};

}  // namespace

void StoreKeeper::advance(const metadata::Image& image) {
  const std::string owner = metadata::tier_owner(image);
  if (claimed_in_place_of_ != owner) claimed_in_place_of_.reset();
  if (owner != checked_) mismatch_.clear();
  if (busy_ || !copiers_.has_room() || !retry_.is_due(clock_.now())) return;
  if (owner.empty()) {
    if (claimed_.empty()) claim(owner);
  } else if (owner != checked_ || is_check_due()) {
    check(image);
  } else if (mismatch_.empty()) {
    empty_next(image);
  } else if (claimed_.empty() && !metadata::has_any_manifest(image)) {
    claim(owner);
  }
}

void StoreKeeper::add_to(const metadata::Image& image, proto::ChangeTiers& message) {
  const bool is_open = claimed_in_place_of_ == metadata::tier_owner(image);
  if (is_open && metadata::has_any_manifest(image)) claimed_in_place_of_.reset();
  if (is_open && claimed_in_place_of_.has_value()) {
    message.set_owner(claimed_);
    message.set_previous_owner(*claimed_in_place_of_);
  }
  const auto& listed = image.tiered_store().deleted;
  std::erase_if(deleted_, [&](const auto& entry) { return !listed.contains(entry.first); });
  for (const auto& [folder, deleted] : deleted_) {
    if (deleted.is_empty && message.emptied_size() < kMaxEmptiedPerMessage) {
      message.add_emptied(folder);
    }
  }
}

void StoreKeeper::finished(const absl::Status& status) {
  busy_ = false;
  status.ok() ? retry_.succeeded() : retry_.failed(clock_.now(), random_);
}

void StoreKeeper::claim(const std::string& previous) {
  busy_ = true;
  const Uuid owner = Uuid::make(random_);
  copiers_.run([&store = store_, owner] { return store.claim(owner); },
               [this, owner, previous](const absl::Status& status) {
                 finished(status);
                 if (!status.ok()) return;
                 claimed_ = owner.text();
                 claimed_in_place_of_ = previous;
               });
}

bool StoreKeeper::is_check_due() const {
  if (clock_.now() >= check_at_) return true;
  const auto missed_marker = [&](const Store::Counts& counts) {
    return counts.last_at > checked_at_ && storage::OwnedStore::lacks_marker(counts.last);
  };
  return mismatch_.empty() && std::ranges::any_of(store_.health().counts, missed_marker);
}

void StoreKeeper::check(const metadata::Image& image) {
  busy_ = true;
  const std::string owner = metadata::tier_owner(image);
  std::vector<std::string> witnesses;
  if (!mismatch_.empty()) witnesses = draw_witnesses(image, random_);
  // A directory has no lifecycle rules, and could be unmounted just before the write.
  const bool refreshes = clock_.now() >= refresh_at_ && !store_.url().starts_with("file:");
  copiers_.run(
      [&store = store_, id = *Uuid::parse(owner), witnesses, refreshes] {
        // A store that takes no writes can still be the right one.
        const bool refreshed = refreshes && store.refresh(id).ok();
        return MarkerCheck{store.repair(id, witnesses), refreshed};
      },
      [this, owner](const MarkerCheck& result) {
        const absl::Status& status = result.status;
        const bool differs = storage::OwnedStore::lacks_marker(status);
        finished(differs ? absl::OkStatus() : status);
        if (result.refreshed) refresh_at_ = clock_.now() + kRefreshEvery;
        if (!status.ok() && !differs) return;
        LOG_IF(INFO, status.ok() && (checked_ != owner || !mismatch_.empty()))
            << "tiered topics are stored in " << store_.url() << owner << "/";
        if (status.ok() && !mismatch_.empty()) marker_returned_at_ = clock_.now();
        checked_ = owner;
        found_ = differs ? "" : owner;
        checked_at_ = check_at_ = clock_.now();
        // The search for a witness follows the first miss at once.
        if (!differs || !mismatch_.empty()) check_at_ += differs ? kRecheckMismatch : kCheckEvery;
        mismatch_ = std::string(status.message());
      });
}

void StoreKeeper::empty_next(const metadata::Image& image) {
  if (!empties_deleted_tiers(image, self_)) return deleted_.clear();
  const Instant now = clock_.now();
  for (const auto& [folder, delay] : image.tiered_store().deleted) {
    // A leader that has not seen the deletion yet would report the objects as missing.
    const Instant due = now + std::min(delay, kMaxDeleteDelay);
    const Deleted fresh{std::max(due, now + settings_.late_put_limit), due};
    Deleted& deleted = deleted_.try_emplace(folder, fresh).first->second;
    // An earlier owner's folder is in another store.
    deleted.is_empty |= !folder.starts_with(checked_ + "/");
    if (deleted.is_empty || now < deleted.due) continue;
    INJECTED_BUG("tier: a deleted tier is swept once", deleted.final_at = now);
    const bool is_final = now >= deleted.final_at;
    busy_ = true;
    return copiers_.run([&store = store_, folder = folder] { return empty_folder(store, folder); },
                        [this, folder = folder, is_final](const absl::StatusOr<bool>& was_empty) {
                          finished(was_empty.status());
                          const auto found = deleted_.find(folder);
                          if (!was_empty.ok() || found == deleted_.end()) return;
                          found->second.is_empty = is_final && *was_empty;
                          if (!is_final) found->second.due = found->second.final_at;
                        });
  }
}

}  // namespace barnabas::tier
