#include "metadata/rules/leader_check.h"

#include <absl/algorithm/container.h>

#include <algorithm>
#include <optional>

#include "metadata/records.h"
#include "metadata/recovery.h"

namespace barnabas::metadata {
namespace {

// `asker` is none if its process has been replaced.
std::optional<proto::LeaderCheck::Partition> replacement(const Image& image,
                                                         const proto::LeaderCheck::Partition& led,
                                                         BrokerId asker) {
  const absl::StatusOr<Uuid> topic = Uuid::from_bytes(led.topic_id());
  if (!topic.ok()) return std::nullopt;
  proto::LeaderCheck::Partition out;
  out.set_topic_id(led.topic_id());
  out.set_index(led.index());
  const PartitionImage* now = image.partition({*topic, PartitionIndex{led.index()}});
  if (now == nullptr) {  // its topic was deleted
    out.set_leader(kNoBroker.value());
    out.set_leader_epoch(led.leader_epoch());
    return out;
  }
  if (now->leader_epoch.value() <= led.leader_epoch()) return std::nullopt;
  const bool may_lead_again =
      now->leader == kNoBroker
          ? now->is_in_sync(asker) || absl::c_linear_search(now->eligible, asker)
          : now->leader == asker;
  if (may_lead_again) return std::nullopt;
  out.set_leader(now->leader.value());
  out.set_leader_epoch(now->leader_epoch.value());
  add_brokers(now->in_sync, out.mutable_in_sync());
  return out;
}

}  // namespace

proto::LeaderCheckAnswer answer_leader_check(const Image& image, const proto::LeaderCheck& check) {
  proto::LeaderCheckAnswer answer;
  // The id of a tenure is random, so another cluster lacks it too.
  const Tenure seen = tenure_of(check.seen());
  if (image.index().value() <= check.known() || seen.id.is_none() || image.history().lacks(seen) ||
      is_recovery_pending(image)) {
    return answer;
  }
  const BrokerImage* broker = image.broker(BrokerId{check.broker()});
  const bool is_registered = broker != nullptr && broker->epoch.value() == check.epoch();
  answer.set_index(image.index().value());
  answer.set_fenced(!is_registered || broker->fenced);
  answer.set_compared(check.compare());
  for (int i = 0; i < std::min(check.led_size(), kMaxCheckedPartitions); ++i) {
    auto replaced = replacement(image, check.led(i), is_registered ? broker->id : kNoBroker);
    if (replaced.has_value()) *answer.add_replaced() = *std::move(replaced);
  }
  return answer;
}

}  // namespace barnabas::metadata
