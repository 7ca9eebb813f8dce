#include "controller/moves/internal_growth.h"

#include <absl/algorithm/container.h>
#include <absl/strings/numbers.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "controller/decide/rules/partition_sweep.h"
#include "controller/moves/reassign.h"
#include "metadata/default_layers.h"
#include "metadata/settings/published_keys.h"
#include "metadata/settings/schema_settings.h"

namespace barnabas::controller {
namespace {

// A kBrokerFile resource, which no request can change. Its keys are topic names.
constexpr char kGrowthGoals[] = "replication-goals";

// 0: there is no such topic, or it belongs to another schema registry.
size_t growth_goal(const metadata::Image& image, const metadata::ReplicationKey& of) {
  if (image.topic_by_name(of.topic) == nullptr) return 0;
  if (std::string(of.topic) == metadata::kSchemasTopic &&
      metadata::schemas_owner(image) != metadata::SchemasOwner::kBuiltIn) {
    return 0;
  }
  const int64_t brokers = absl::c_count_if(
      image.brokers(), [](const auto& broker) { return !broker.second.decommissioning; });
  return static_cast<size_t>(
      std::clamp<int64_t>(metadata::configured_replication_factor(image, of), 0, brokers));
}

size_t remembered_goal(const metadata::Image& image, const char* topic) {
  const metadata::ConfigMap& goals =
      metadata::configs_of(image.all_configs(), metadata::ResourceType::kBrokerFile, kGrowthGoals);
  const auto found = goals.find(topic);
  size_t goal = 0;
  return found != goals.end() && absl::SimpleAtoi(found->second, &goal) ? goal : 0;
}

// Chooses the brokers for one topic's new replicas.
class GrowthPlacement {
 public:
  GrowthPlacement(const metadata::Image& image, const metadata::TopicImage& topic) : image_(image) {
    for (const metadata::PartitionImage& partition : topic.partitions) {
      for (const BrokerId replica : partition.final_replicas()) ++replicas_[replica];
    }
  }

  // Prefers a rack that the partition does not use, then the broker with the least of the topic.
  // False: no broker can take a replica now.
  bool add_replica(std::vector<BrokerId>& replicas) {
    BrokerId best = kNoBroker;
    std::pair<bool, int32_t> best_cost;
    for (const auto& [id, broker] : image_.brokers()) {
      if (!broker.may_lead() || broker.decommissioning || broker.cordoned ||
          absl::c_linear_search(replicas, id)) {
        continue;
      }
      const std::pair cost(uses_rack(replicas, broker.rack), replicas_[id]);
      if (best != kNoBroker && cost >= best_cost) continue;
      best = id;
      best_cost = cost;
    }
    if (best == kNoBroker) return false;
    replicas.push_back(best);
    ++replicas_[best];
    return true;
  }

 private:
  bool uses_rack(const std::vector<BrokerId>& replicas, const std::string& rack) const {
    return !rack.empty() && absl::c_any_of(replicas, [&](BrokerId id) {
      return image_.broker(id) != nullptr && image_.broker(id)->rack == rack;
    });
  }

  const metadata::Image& image_;
  std::map<BrokerId, int32_t> replicas_;
};

// Returns whether every partition now has at least `goal` replicas as its target.
bool grow_topic(const metadata::Image& image, const metadata::TopicImage& topic, size_t goal,
                PartitionSweep& sweep) {
  GrowthPlacement placement(image, topic);
  bool complete = true;
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const metadata::PartitionImage& partition = topic.partitions[i];
    if (partition.final_replicas().size() >= goal) continue;
    std::vector<BrokerId> target = partition.replicas;
    while (!partition.has_move() && target.size() < goal) {
      if (!placement.add_replica(target)) break;
    }
    complete &= !partition.has_move() && target.size() == goal;
    if (target == partition.replicas) continue;
    PartitionIntent intent = move_intent(image, std::move(target), /*throttle=*/0, /*queue=*/true);
    intent.prefer = false;  // a new leader would have to load the coordinator's state
    if (!sweep.add({topic.id, PartitionIndex{static_cast<int32_t>(i)}}, intent)) return false;
  }
  return complete;
}

}  // namespace

bool is_growth_due(const metadata::Image& image) {
  return absl::c_any_of(metadata::kReplicationKeys, [&](const metadata::ReplicationKey& of) {
    return growth_goal(image, of) != remembered_goal(image, of.topic);
  });
}

proto::Decision decide_internal_growth(const metadata::Image& image, const Limits& limits) {
  proto::Decision decision;
  if (!is_growth_due(image)) return decision;
  const auto eligibility = eligibility_in(image);
  PartitionSweep sweep(image, eligibility, limits.max_changes, decision);
  for (const metadata::ReplicationKey& of : metadata::kReplicationKeys) {
    const size_t goal = growth_goal(image, of);
    const size_t before = remembered_goal(image, of.topic);
    if (goal == before) continue;
    if (goal > before && !grow_topic(image, *image.topic_by_name(of.topic), goal, sweep)) continue;
    proto::Config& record =
        add_config(decision, proto::RESOURCE_BROKER_FILE, kGrowthGoals, of.topic);
    if (goal > 0) record.set_value(std::to_string(goal));
  }
  return decision;
}

}  // namespace barnabas::controller
