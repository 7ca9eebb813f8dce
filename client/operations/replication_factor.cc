#include "client/operations/replication_factor.h"

#include <absl/algorithm/container.h>

#include <map>

#include "controller/plan/planner.h"

namespace barnabas::client {
namespace {

// The assignment from before any move, cut to at most `factor` replicas.
std::vector<int32_t> kept_replicas(const proto::PartitionView& partition, size_t factor) {
  std::vector<int32_t> replicas(partition.replicas().begin(),
                                partition.replicas().end() - partition.adding_size());
  while (replicas.size() > factor) {
    auto last = std::find_if(replicas.rbegin(), replicas.rend(), [&](int32_t id) {
      return !absl::c_linear_search(partition.in_sync(), id);
    });
    if (last == replicas.rend()) last = replicas.rbegin();
    replicas.erase(std::prev(last.base()));
  }
  return replicas;
}

}  // namespace

// Each missing replica starts on an imaginary leaving broker, and the planner finds it a place.
std::optional<std::vector<std::vector<int32_t>>> with_replication_factor(
    const std::vector<proto::PartitionView>& partitions,
    const proto::DescribeClusterAnswer& cluster, size_t factor) {
  if (factor > static_cast<size_t>(cluster.brokers_size())) return std::nullopt;
  std::map<int32_t, plan::Broker> brokers;
  for (const proto::BrokerView& broker : cluster.brokers()) {
    const bool takes =
        broker.state() == "running" && !broker.decommissioning() && !broker.disk_full();
    brokers[broker.id()] = {BrokerId{broker.id()}, broker.rack(),
                            takes ? plan::Role::kActive : plan::Role::kFrozen};
  }
  plan::Layout layout;
  std::vector<std::vector<int32_t>> out;
  for (const proto::PartitionView& partition : partitions) {
    plan::Replicas& replicas = layout.partitions.emplace_back().replicas;
    const auto add = [&](int32_t id, plan::Role role_if_unknown) {
      brokers.try_emplace(id, plan::Broker{BrokerId{id}, "", role_if_unknown});
      replicas.push_back(BrokerId{id});
    };
    for (const int32_t id : out.emplace_back(kept_replicas(partition, factor))) {
      add(id, plan::Role::kFrozen);
    }
    while (replicas.size() < factor) {
      add(-static_cast<int32_t>(replicas.size()), plan::Role::kLeaving);
    }
  }
  for (const auto& [id, broker] : brokers) layout.brokers.push_back(broker);
  const plan::Plan plan = plan::plan_evacuation(layout);
  if (!plan.stranded.empty()) return std::nullopt;
  for (const plan::Move& move : plan.moves) {
    std::vector<int32_t>& replicas = out[move.partition];
    for (const BrokerId id : move.replicas) {
      if (!absl::c_linear_search(replicas, id.value())) replicas.push_back(id.value());
    }
  }
  return out;
}

}  // namespace barnabas::client
