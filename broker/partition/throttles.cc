#include "broker/partition/throttles.h"

#include <algorithm>

#include "metadata/default_layers.h"

namespace barnabas::partition {
namespace {

// 0 is no limit.
int64_t lower_rate(int64_t a, int64_t b) { return a == 0 || b == 0 ? a + b : std::min(a, b); }

}  // namespace

bool Throttles::read_settings(const metadata::Image& image, const metadata::Delta& delta,
                              bool all) {
  for (const Uuid& topic : metadata::reconfigured_topics(image, delta)) lists_.erase(topic);
  for (const auto& [topic, name] : delta.removed_topics) lists_.erase(topic);
  if (!all && !delta.features && !metadata::affects_defaults(delta) && delta.brokers.empty()) {
    return false;
  }
  if (!rates_.empty()) had_rates_at_ = image.index();
  rates_.clear();
  lists_.clear();
  const metadata::ConfigResources& configs = image.all_configs();
  const auto sets_rate = [&](metadata::ResourceType type) {
    return std::ranges::any_of(metadata::resources_of(configs, type), [](const auto& resource) {
      return resource.second.contains(metadata::kLeaderThrottledRate) ||
             resource.second.contains(metadata::kFollowerThrottledRate);
    });
  };
  const bool any_is_set =
      sets_rate(metadata::ResourceType::kBroker) || sets_rate(metadata::ResourceType::kBrokerFile);
  if (!any_is_set) return had_rates_at_ == image.index();
  for (const auto& [id, broker] : image.brokers()) {
    const metadata::ConfigMap settings =
        metadata::broker_defaults(configs, id,
                                  metadata::configs_of(configs, metadata::ResourceType::kBrokerFile,
                                                       std::to_string(id.value())));
    for (const auto& [side, key] :
         {std::pair<Side, const char*>(Side::kLeader, metadata::kLeaderThrottledRate),
          std::pair<Side, const char*>(Side::kFollower, metadata::kFollowerThrottledRate)}) {
      if (const int64_t rate = metadata::throttled_rate(settings, key)) rates_[{id, side}] = rate;
    }
  }
  return true;
}

int64_t Throttles::configured_rate(const metadata::Image& image, const metadata::TopicPartition& id,
                                   BrokerId broker, Side side) {
  const auto rate = rates_.find({broker, side});
  if (rate == rates_.end()) return 0;
  const auto [list, is_new] = lists_[id.topic].try_emplace({broker, side});
  if (is_new) {
    const metadata::ConfigMap& settings = metadata::configs_of(
        image.all_configs(), metadata::ResourceType::kTopic, image.topic(id.topic)->name);
    const auto found = settings.find(side == Side::kLeader ? metadata::kLeaderThrottledReplicas
                                                           : metadata::kFollowerThrottledReplicas);
    if (found != settings.end()) list->second = {found->second, broker};
  }
  return list->second.contains(id.index) ? rate->second : 0;
}

replication::Lane Throttles::update(const metadata::Image& image,
                                    const metadata::TopicPartition& id,
                                    const metadata::PartitionImage& state) {
  const int64_t of_leader = configured_rate(image, id, state.leader, Side::kLeader);
  const bool serves_lagging = state.leader == self_ && state.in_sync.size() < state.replicas.size();
  const int64_t of_move = state.is_moving() ? state.move_throttle : 0;
  outgoing_.set_rate(id, serves_lagging ? lower_rate(of_leader, of_move) : 0);
  if (state.is_in_sync(self_)) {
    incoming_->set_rate(id, 0);
    return replication::Lane::kLive;
  }
  const bool adding = state.is_adding(self_);
  const int64_t incoming =
      lower_rate(configured_rate(image, id, self_, Side::kFollower), adding ? of_move : 0);
  incoming_->set_rate(id, incoming);
  if (incoming != 0 || of_leader != 0) return replication::Lane::kThrottled;
  return adding ? replication::Lane::kCopy : replication::Lane::kLive;
}

void Throttles::forget(const metadata::TopicPartition& id) {
  outgoing_.set_rate(id, 0);
  incoming_->set_rate(id, 0);
}

}  // namespace barnabas::partition
