#include "broker/session/offline_report.h"

#include <absl/strings/str_cat.h>

#include "common/utf8.h"

namespace barnabas::broker {

namespace {

// Limits the reason why a replica is offline, because every heartbeat repeats it.
constexpr size_t kMaxReason = 300;

}  // namespace

void OfflineReport::add(const metadata::TopicPartition& id, const std::string& why) {
  tasks_.post([this, id, why = readable_utf8(cut_utf8(why, kMaxReason))] {
    // Report at once: an offline replica must not stay leader until the next regular heartbeat.
    if (reasons_.emplace(id, why).second) report_soon();
  });
}

void OfflineReport::remove(const metadata::TopicPartition& id) {
  tasks_.post([this, id] {
    if (reasons_.erase(id) > 0) report_soon();
  });
}

// Each heartbeat lists all offline replicas, so the changes that are queued share one.
void OfflineReport::report_soon() {
  if (std::exchange(is_report_queued_, true)) return;
  tasks_.post([this] {
    is_report_queued_ = false;
    changed_();
  });
}

void OfflineReport::image_changed(const metadata::Image& image, const metadata::Delta& delta,
                                  bool own) {
  std::erase_if(reasons_, [&](const auto& replica) {
    // A replica that has moved away is deleted, and starts empty if it ever moves back.
    const metadata::PartitionImage* state = image.partition(replica.first);
    return delta.removed_topics.contains(replica.first.topic) ||
           (own && state != nullptr && !state->has_replica(options_.self));
  });
}

void OfflineReport::add_to(proto::Heartbeat& heartbeat, const metadata::Image& image) const {
  for (const auto& [id, why] : reasons_) {
    proto::OfflineReplica& replica = *heartbeat.add_offline_replicas();
    replica.set_topic_id(id.topic.bytes());
    replica.set_index(id.index.value());
    replica.set_reason(why);
  }
  if (options_.conditions != nullptr) {
    options_.conditions->set(Condition::kOnlyReplicaOffline, "",
                             describe(image, /*only_replicas=*/true));
    options_.conditions->set(Condition::kReplicaOffline, "",
                             describe(image, /*only_replicas=*/false));
  }
}

// The metadata does not show the cause. A partition's only replica even stays the leader.
std::string OfflineReport::describe(const metadata::Image& image, bool only_replicas) const {
  std::string first;
  size_t count = 0;
  for (const auto& [id, why] : reasons_) {
    const metadata::PartitionImage* state = image.partition(id);
    if (state == nullptr) continue;
    const bool is_only = state->replication_factor() == 1 && !state->is_adding(options_.self);
    if (is_only != only_replicas || count++ > 0) continue;
    first = absl::StrCat(image.topic(id.topic)->name, "-", id.index.value(), ": ", why);
  }
  return count > 1 ? absl::StrCat(count, " partitions, such as ", first) : first;
}

}  // namespace barnabas::broker
