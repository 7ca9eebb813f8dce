#include "broker/partition/trash_keeper.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/metrics/conditions.h"
#include "common/probe.h"
#include "metadata/recovery.h"
#include "metadata/rules/trash.h"

namespace barnabas::partition {

void TrashKeeper::image_changed(const metadata::Image& image, const metadata::Delta& delta) {
  if (std::exchange(image_, &image) == nullptr) {
    follows_recovery_ = metadata::may_hold_unknown_replicas(image, options_.environment.self);
  }
  if (compared_ == nullptr || compared_->empty()) return;
  const auto has_copy = [&](const TopicPartition& id) { return compared_->contains(id); };
  if (delta.whole || !delta.trash.empty() || !delta.removed_topics.empty() ||
      std::ranges::any_of(delta.partitions, has_copy)) {
    compared_ = nullptr;
  }
}

void TrashKeeper::tick(Instant now) {
  // A queued retirement may be about to change a copy.
  if (image_ == nullptr || !lifecycle_.retiring().empty()) return;
  if (compared_ != directory_.trash().all()) compare_with_image();
  const uint64_t missing = missing_bytes();
  if (missing == 0) {
    if (std::exchange(has_dropped_, false)) report("");
  } else if (!compared_->empty() && (now >= drop_at_ || directory_.state().full)) {
    drop_at_ = now + kDropEvery;
    drop_oldest(missing);
  }
  if (!lifecycle_.retiring().empty()) lifecycle_.advance();
}

void TrashKeeper::compare_with_image() {
  const BrokerId self = options_.environment.self;
  compared_ = directory_.trash().all();
  unreported_.clear();
  uint64_t bytes = 0;
  for (const auto& [id, copy] : *compared_) {
    const metadata::PartitionImage* state = directory_.assigned_or_trashed(*image_, id);
    const bool is_trashed = image_->trashed(id.topic) != nullptr;
    if (state == nullptr || table_.find(id) != nullptr ||
        (copy.is_lost && is_trashed && !metadata::has_whole_copy(*state, self))) {
      remove(id, copy);
    } else if (is_trashed && copy.is_lost) {
      unreported_.push_back(id);
    } else if (is_trashed) {
      bytes += copy.bytes;
    }
  }
  follows_recovery_ = false;
  directory_.state().trash_bytes = bytes;
}

void TrashKeeper::remove(const TopicPartition& id, const TrashedCopy& copy) {
  Retirement retirement{
      .directory = trash_directory_of(id, copy.topic), .forget = true, .from_trash = true};
  if (const metadata::PartitionImage* live = image_->partition(id); live && !copy.is_lost) {
    return old_copies_.set_aside(std::move(retirement), *live);
  }
  // Only a purge deletes a copy. A quorum recovery empties the trash without one.
  retirement.stray = image_->trashed(id.topic) != nullptr || follows_recovery_;
  // After an undelete it would start empty, and a report of its damage would be outdated.
  if (copy.is_lost && image_->partition(id) == nullptr)
    options_.environment.proposer.back_in_service(id);
  lifecycle_.retire(std::move(retirement));
}

uint64_t TrashKeeper::missing_bytes() const {
  INJECTED_BUG("partition: the trash stays on a low disk", return 0);
  const DiskState& disk = directory_.state();
  const uint64_t wanted = disk.free_min_bytes + std::min(kMaxMarginBytes, disk.total_bytes / 10);
  return wanted - std::min(wanted, disk.free_bytes.load());
}

// Whole topics go, so that the others stay complete.
void TrashKeeper::drop_oldest(uint64_t bytes) {
  uint64_t freed = 0;
  for (const metadata::TrashedTopic* trashed : metadata::trashed_topics(*image_)) {
    if (freed >= bytes) return;
    const metadata::TopicImage& topic = trashed->topic;
    uint64_t replicas = 0;
    for (auto next = compared_->lower_bound({topic.id, PartitionIndex{0}});
         next != compared_->end() && next->first.topic == topic.id; ++next) {
      const auto& [id, copy] = *next;
      if (copy.is_lost) continue;
      lifecycle_.retire({.directory = trash_directory_of(id, copy.topic), .from_trash = true});
      freed += copy.bytes;
      ++replicas;
    }
    if (replicas == 0) continue;
    reached("broker: a low disk drops a deleted topic");
    directory_.state().dropped_copies += replicas;
    has_dropped_ = true;
    const std::string detail = absl::StrCat(directory_.path(), " has dropped ", replicas,
                                            " replica(s) of the deleted topic ", topic.name);
    LOG(WARNING) << "the disk runs low: " << detail;
    report(detail);
  }
}

void TrashKeeper::add_to(proto::Heartbeat& heartbeat) const {
  for (const TopicPartition& id : unreported_) {
    if (heartbeat.dropped_copies_size() >= kMaxReportedCopies) return;
    proto::OfflineReplica& copy = *heartbeat.add_dropped_copies();
    copy.set_topic_id(id.topic.bytes());
    copy.set_index(id.index.value());
  }
}

void TrashKeeper::abandon() {
  unreported_.clear();
  report("");
}

void TrashKeeper::report(const std::string& detail) {
  if (options_.conditions == nullptr) return;
  options_.conditions->set(Condition::kTrashDropped, options_.conditions_subject, detail);
}

}  // namespace barnabas::partition
