#include "broker/session/replacements.h"

#include <glog/logging.h>

#include <algorithm>

#include "metadata/records.h"
#include "metadata/rules/leader_check.h"
#include "proto/metadata.pb.h"

namespace barnabas::broker {

using metadata::Image;
using metadata::PartitionImage;
using metadata::TopicPartition;

void add_led_partitions(const Image& image, BrokerId self, proto::LeaderCheck& check) {
  check.set_compare(true);
  image.for_each_partition_of(self, [&](const TopicPartition& id, const PartitionImage& state) {
    if (state.leader != self || check.led_size() == metadata::kMaxCheckedPartitions) return;
    proto::LeaderCheck::Partition& led = *check.add_led();
    led.set_topic_id(id.topic.bytes());
    led.set_index(id.index.value());
    led.set_leader_epoch(state.leader_epoch.value());
  });
}

metadata::Delta Replacements::learn(const Image& image, BrokerId self,
                                    const proto::LeaderCheckAnswer& answer) {
  metadata::Delta resigned;
  resigned.index = image.index();
  if (!answer.compared() || LogIndex{answer.index()} <= std::max(index_, image.index())) {
    return resigned;
  }
  index_ = LogIndex{answer.index()};
  fenced_ = answer.fenced() ? std::optional(self) : std::nullopt;
  for (const proto::LeaderCheck::Partition& now : answer.replaced()) {
    const TopicPartition id{Uuid::from_bytes(now.topic_id()).value_or(Uuid()),
                            PartitionIndex{now.index()}};
    const PartitionImage* state = image.partition(id);
    const LeaderEpoch epoch{now.leader_epoch()};
    if (state == nullptr || state->leader != self || epoch < state->leader_epoch) continue;
    // Another process may have taken this broker's id.
    const BrokerId leader = now.leader() == self.value() ? kNoBroker : BrokerId{now.leader()};
    Replacement replacement{state->leader_epoch, leader, epoch,
                            metadata::brokers_of(now.in_sync())};
    if (replaced_.insert_or_assign(id, std::move(replacement)).second) {
      resigned.partitions.insert(id);
    }
  }
  return resigned;
}

void Replacements::image_changed(const Image& image) {
  absl::erase_if(replaced_, [&](const auto& entry) {
    const PartitionImage* state = image.partition(entry.first);
    return state == nullptr || state->leader_epoch != entry.second.ended;
  });
}

void Replacements::attached() {
  index_ = LogIndex{0};
  fenced_.reset();
}

Image Replacements::for_replicas(Image image) const {
  for (const auto& [id, replacement] : replaced_) {
    PartitionImage& state = image.amend(id);
    CHECK(state.leader != kNoBroker) << "a leader has changed within its epoch (I32)";
    state.leader = kNoBroker;
  }
  return image;
}

Image Replacements::for_clients(Image image) const {
  for (const auto& [id, replacement] : replaced_) {
    PartitionImage& state = image.amend(id);
    state.leader = replacement.leader;
    state.leader_epoch = replacement.leader_epoch;
    state.in_sync = replacement.in_sync;
    // A Metadata response must list the leader's address.
    if (image.broker(replacement.leader) != nullptr) image.amend(replacement.leader).fenced = false;
  }
  if (!fenced_.has_value() || image.broker(*fenced_) == nullptr) return image;
  // Clients stop asking a broker that is not listed, and so get current metadata from the others.
  bool leads = false;
  image.for_each_partition_of(*fenced_, [&](const TopicPartition&, const PartitionImage& state) {
    leads |= state.leader == *fenced_;
  });
  if (!leads) image.amend(*fenced_).fenced = true;
  return image;
}

}  // namespace barnabas::broker
