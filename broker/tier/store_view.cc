#include "broker/tier/store_view.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <memory>
#include <utility>

namespace barnabas::tier {

void StoreView::follow(const ManifestPtr& manifest, Offset start) {
  if (manifest == manifest_ && start == start_) return;
  // No audit has seen the objects of a manifest that was lost.
  if (manifest_ == nullptr && manifest != nullptr) next_audit_ = Instant::min();
  manifest_ = manifest;
  start_ = start;
  const size_t before = losses_.size();
  drop_outdated();
  // A repair may have left a part of an object's records under another key.
  if (losses_.size() < before) next_audit_ = std::min(next_audit_, earliest_audit_);
}

void StoreView::drop_outdated() {
  const Manifest& manifest = manifest_ == nullptr ? Manifest::default_instance() : *manifest_;
  if (lost_manifest_ != manifest.key()) lost_manifest_.clear();
  std::vector<Loss> kept;
  unreadable_.clear();
  for (const Loss& loss : losses_) {
    // After a partial repair, the manifest lists the object for the records before or after it.
    for (int i = object_at(manifest, std::max(loss.first, start_));
         i < manifest.objects_size() && manifest.objects(i).first() < loss.end.value(); ++i) {
      const proto::TierObject& object = manifest.objects(i);
      if (key_of(manifest, object) != loss.key) continue;
      Loss& part = kept.emplace_back(loss);
      part.first = std::max(loss.first, Offset{object.first()});
      part.end = Offset{object.end()};
      if (loss.needs_read) unreadable_.insert(loss.key);
    }
  }
  losses_ = std::move(kept);
  marked_.clear();
  for (const proto::TierObject& object : manifest.objects()) {
    if (object.unreadable()) marked_.insert(key_of(manifest, object));
  }
}

void StoreView::suspect(const std::string& key) {
  if (suspects_.size() == kMaxSuspects || std::ranges::count(losses_, key, &Loss::key) > 0) return;
  suspects_.insert(key);
}

bool StoreView::is_audit_due(Instant now, Instant doubted_at) const {
  if (now < earliest_audit_) return false;
  if (is_current() && manifest_ != nullptr && manifest_->key().empty()) return false;
  return now >= next_audit_ || !suspects_.empty() || doubted_at > audited_at_;
}

void StoreView::audited(Audit found, Instant now, Duration least_pause, Duration interval) {
  is_audited_ = true;
  store_is_ahead_ = found.store_is_ahead;
  losses_ = std::move(found.losses);
  lost_manifest_ = std::move(found.lost_manifest);
  suspects_.clear();
  drop_outdated();
  const bool is_sound = losses_.empty() && !lacks_manifest() && !store_is_ahead_;
  if (is_sound) recheck_.reset();
  audited_at_ = now;
  earliest_audit_ = now + least_pause;
  next_audit_ = earliest_audit_ + (is_sound ? interval : std::min(interval, recheck_.next()));
}

void StoreView::add(Audit found) {
  if (found.losses.empty() && found.lost_manifest.empty()) return;
  if (!found.lost_manifest.empty()) lost_manifest_ = std::move(found.lost_manifest);
  for (Loss& loss : found.losses) {
    std::erase_if(losses_, [&](const Loss& known) {
      return known.key == loss.key && known.first < loss.end && loss.first < known.end;
    });
    losses_.push_back(std::move(loss));
  }
  std::ranges::sort(losses_, {}, &Loss::first);
  drop_outdated();
  next_audit_ = Instant::min();  // more may be lost
}

std::span<const Loss> StoreView::losses_after(Offset offset) const {
  const auto is_below = [&](const Loss& loss) { return loss.end <= offset; };
  return {std::ranges::partition_point(losses_, is_below), losses_.end()};
}

ManifestPtr StoreView::with_marks() const {
  if (!has_new_marks()) return manifest_;
  const auto marked = std::make_shared<Manifest>(*manifest_);
  for (proto::TierObject& object : *marked->mutable_objects()) {
    object.set_unreadable(unreadable_.contains(key_of(*manifest_, object)));
  }
  return marked;
}

std::string StoreView::damage(const std::string& topic, PartitionIndex index,
                              Offset local_start) const {
  if (losses_.empty()) return lacks_manifest() ? lost_manifest_ + " is being written again" : "";
  const Loss& loss = losses_.front();
  const Offset first = std::max(loss.first, start_);
  std::string way_out = "the local copy is kept until it is uploaded again";
  if (first < local_start) {
    const auto is_gone = [&](const Loss& one) { return one.first < local_start; };
    const Offset end = (std::ranges::partition_point(losses_, is_gone) - 1)->end;
    way_out = absl::StrCat(
        "the leader has no copy. Start any replica that is down, put the object back, or give up "
        "all earlier records with barnabas topic trim ",
        topic, ":", index.value(), " --before ", std::min(end, local_start).value());
  }
  // The error comes last, because a long detail is cut.
  return absl::StrCat(
      "offsets ", first.value(), " to ", loss.end.value() - 1,
      losses_.size() > 1 ? absl::StrCat(" and ", losses_.size() - 1, " more objects") : "", ": ",
      way_out, "; ", loss.error);
}

}  // namespace barnabas::tier
