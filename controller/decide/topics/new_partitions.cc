#include "controller/decide/topics/new_partitions.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "controller/decide/rules/partition_invariants.h"
#include "controller/decide/rules/partition_sweep.h"
#include "controller/decide/topics/tiers.h"
#include "metadata/records.h"

namespace barnabas::controller {

using metadata::BrokerImage;
using metadata::Image;
using metadata::PartitionImage;

Failure check_manual_assignment(const Image& image, int32_t partition,
                                const google::protobuf::RepeatedField<int32_t>& brokers,
                                size_t wanted, Assignment& out) {
  const auto wrong = [&](auto... what) -> Failure {
    return {ErrorCode::kInvalidReplicaAssignment,
            absl::StrCat("The manual assignment of partition ", partition, what...)};
  };
  std::vector<BrokerId> replicas;
  for (int32_t id : brokers) {
    if (image.broker(BrokerId{id}) == nullptr) {
      return wrong(" names broker ", id, ", which is not registered.");
    }
    if (image.broker(BrokerId{id})->decommissioning) {
      return wrong(" names broker ", id, ", which is being decommissioned.");
    }
    if (image.broker(BrokerId{id})->cordoned) {
      return wrong(" names broker ", id, ", whose log directories are all cordoned.");
    }
    if (std::find(replicas.begin(), replicas.end(), BrokerId{id}) != replicas.end()) {
      return wrong(" names broker ", id, " twice.");
    }
    replicas.push_back(BrokerId{id});
  }
  if (replicas.empty()) return wrong(" names no broker.");
  if (wanted != 0 && replicas.size() != wanted) {
    return wrong(" names ", replicas.size(), " broker(s); the topic's other partitions have ",
                 wanted, " replica(s).");
  }
  if (std::none_of(replicas.begin(), replicas.end(),
                   [&](BrokerId id) { return image.broker(id)->may_lead(); })) {
    return wrong(" names only brokers that are fenced or shutting down.");
  }
  out.push_back(std::move(replicas));
  return {};
}

Failure brokers_for(const Image& image, int32_t replication_factor,
                    std::vector<PlacementBroker>& out) {
  bool any_live = false;
  bool any_cordoned = false;
  const auto is_healthy = [](const BrokerImage& broker) {
    return broker.may_lead() && !broker.is_demoted(Uuid());
  };
  for (const auto& [id, broker] : image.brokers()) {
    any_cordoned |= broker.cordoned;
    if (broker.decommissioning || broker.cordoned) continue;
    out.push_back({id, broker.rack, is_healthy(broker)});
    any_live |= broker.may_lead();
  }
  if (static_cast<size_t>(replication_factor) > out.size()) {
    return {ErrorCode::kInvalidReplicationFactor,
            absl::StrCat("Unable to replicate the partition ", replication_factor,
                         " time(s): only ", out.size(), " broker(s) are registered",
                         any_cordoned ? " and neither cordoned nor being decommissioned."
                         : out.size() < image.brokers().size() ? " and not being decommissioned."
                                                               : ".")};
  }
  if (!any_live) {
    return {ErrorCode::kInvalidReplicationFactor,
            "No broker can lead now: all are fenced or shutting down."};
  }
  if (std::ranges::none_of(out, &PlacementBroker::live)) {
    for (PlacementBroker& one : out) one.live = image.broker(one.id)->may_lead();
  }
  return {};
}

void add_partitions(const Image& image, const Uuid& topic, size_t first,
                    const Assignment& assignment, const metadata::TopicSettings& settings,
                    proto::Decision& decision) {
  for (size_t i = 0; i < assignment.size(); ++i) {
    const size_t index = first + i;
    PartitionImage partition;
    partition.replicas = assignment[i];
    for (BrokerId replica : partition.replicas) {
      const BrokerImage& broker = *image.broker(replica);
      partition.directories.push_back(broker.directory_of_new_replica());
      (broker.may_lead() ? partition.in_sync : partition.eligible).push_back(replica);
    }
    const int32_t min_in_sync =
        metadata::effective_min_in_sync(settings, partition.replicas.size());
    if (std::ssize(partition.in_sync) >= min_in_sync) partition.eligible.clear();
    CHECK(!partition.in_sync.empty()) << "no replica of new partition " << index << " may lead";
    const auto is_demoted = [&](BrokerId id) { return image.broker(id)->is_demoted(partition); };
    const auto healthy = std::ranges::count_if(partition.in_sync, std::not_fn(is_demoted));
    if (metadata::can_spare_demoted(static_cast<size_t>(healthy),
                                    static_cast<size_t>(min_in_sync))) {
      std::erase_if(partition.in_sync, is_demoted);
    }
    partition.leader = std::ranges::min(partition.in_sync, {}, [&](BrokerId id) {
      return std::pair(is_demoted(id), image.broker(id)->avoids_leading());
    });
    partition.durability = settings.durability;
    partition.durability_wanted = settings.durability;
    if (settings.tiered) partition.tier = tier_of_new_partition(image, topic);
    const metadata::TopicPartition at{topic, PartitionIndex{static_cast<int32_t>(index)}};
    if (!check_new_partition(at, partition)) partition.partition_epoch = kRefusedEpoch;
    *decision.add_records()->mutable_partition() = metadata::partition_record(at, partition);
  }
}

}  // namespace barnabas::controller
