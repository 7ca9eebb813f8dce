#include "broker/directories/unplaced_replicas.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <vector>

namespace barnabas::directories {

void UnplacedReplicas::update(const metadata::Image& image, const metadata::Delta& delta,
                              bool all) {
  std::vector<metadata::TopicPartition> ids(delta.partitions.begin(), delta.partitions.end());
  if (all) ids = image.partitions_of(self_);
  if (all || !delta.removed_topics.empty()) {
    ids.insert(ids.end(), offline_.begin(), offline_.end());
    for (const auto& [id, since] : new_) ids.push_back(id);
  }
  const metadata::BrokerImage* self = image.broker(self_);
  for (const metadata::TopicPartition& id : ids) {
    const metadata::PartitionImage* state = image.partition(id);
    const bool here = self != nullptr && state != nullptr && state->has_replica(self_);
    if (here && state->directory_of(self_).is_none()) {
      new_.try_emplace(id, image.index());
    } else {
      new_.erase(id);
    }
    if (here && self->is_offline(*state)) {
      offline_.insert(id);
    } else {
      offline_.erase(id);
    }
  }
}

bool UnplacedReplicas::are_placed_up_to(LogIndex index) const {
  return std::ranges::all_of(new_, [&](const auto& replica) { return replica.second > index; });
}

std::string UnplacedReplicas::describe_offline(const metadata::Image& image) const {
  if (offline_.empty()) return "";
  const metadata::TopicPartition& id = *offline_.begin();
  const metadata::PartitionImage& state = *image.partition(id);
  const char* reason = " waits for a directory with room";
  if (state.leader == kNoBroker) {
    reason = " has no leader to copy from";
  } else if (!state.eligible.empty()) {
    reason = " waits for a directory with room, or for another replica to rejoin the ISR";
  }
  return absl::StrCat(offline_.size(), " in offline directories; ", image.topic(id.topic)->name,
                      "-", id.index.value(), reason);
}

}  // namespace barnabas::directories
