#include "controller/moves/cluster_layout.h"

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>

#include "controller/moves/reassign.h"

namespace barnabas::controller {

using metadata::BrokerImage;
using metadata::Image;
using metadata::PartitionImage;
using metadata::TopicPartition;

namespace {

// A balance that an operator asks for ignores only differences this small.
constexpr int64_t kIgnoredBytes = int64_t{1} << 20;

int64_t room_in(const StorageUsage::Directory& directory, int64_t reserve_divisor) {
  return std::max<int64_t>(directory.room_bytes - directory.reserve_bytes / reserve_divisor, 0);
}

int64_t room_on(const StorageUsage::Disk& disk, int64_t reserve_divisor) {
  if (disk.full) return -1;
  if (disk.total_bytes == 0) return plan::kUnlimitedRoom;
  if (disk.directories.empty()) {
    return std::max<int64_t>(disk.free_bytes - disk.reserve_bytes / reserve_divisor, 0);
  }
  int64_t room = 0;
  for (const auto& directory : disk.directories) room += room_in(directory, reserve_divisor);
  return room;
}

int64_t largest_on(const StorageUsage::Disk& disk, int64_t reserve_divisor,
                   const std::map<Uuid, int64_t>& incoming) {
  if (disk.total_bytes == 0 || disk.directories.empty()) return plan::kUnlimitedRoom;
  const auto bytes_for = [&](const Uuid& id) {
    return incoming.contains(id) ? incoming.at(id) : 0;
  };
  int64_t largest = 0;
  for (const auto& directory : disk.directories) {
    largest = std::max(
        largest, room_in(directory, reserve_divisor) - bytes_for(directory.id) - bytes_for(Uuid()));
  }
  return largest;
}

// Empty if the broker takes part in a balance.
const char* why_excluded(const BrokerImage* broker) {
  if (broker == nullptr) return "not registered";
  if (broker->decommissioning) return "decommissioning";
  if (!broker->may_lead()) return "not running";
  if (broker->cordoned) return "cordoned";
  if (broker->has_demotion()) return "demoted";
  return broker->draining ? "drained" : "";
}

void write_load(const plan::Load& load, proto::BrokerLoad* out) {
  out->set_replicas(load.replicas);
  out->set_leaders(load.leaders);
  out->set_bytes(load.bytes);
}

}  // namespace

int64_t room_for_plans(const StorageUsage::Disk& disk) { return room_on(disk, 1); }
int64_t room_for_starts(const StorageUsage::Disk& disk) { return room_on(disk, 2); }

int64_t largest_for_plans(const StorageUsage::Disk& disk) { return largest_on(disk, 1, {}); }
int64_t largest_for_starts(const StorageUsage::Disk& disk,
                           const std::map<Uuid, int64_t>& incoming) {
  return largest_on(disk, 2, incoming);
}

ClusterLayout cluster_layout(const Image& image, const StorageUsage& usage,
                             const std::set<BrokerId>& leaving, Purpose purpose) {
  const bool balance = purpose == Purpose::kBalance;
  std::map<BrokerId, plan::Broker> brokers;
  for (const auto& [id, broker] : image.brokers()) {
    const bool frozen = !broker.may_lead() || broker.cordoned ||
                        (balance && (broker.draining || broker.has_demotion())) ||
                        broker.is_demoted(Uuid());
    const plan::Role role = frozen ? plan::Role::kFrozen : plan::Role::kActive;
    brokers[id] = {id, broker.rack, leaving.contains(id) ? plan::Role::kLeaving : role,
                   room_for_plans(usage.disk(id)), largest_for_plans(usage.disk(id))};
  }
  const auto broker_entry = [&](BrokerId id) -> plan::Broker& {
    const auto found = brokers.find(id);
    if (found != brokers.end()) return found->second;
    return brokers[id] = {id, "", balance ? plan::Role::kLeaving : plan::Role::kFrozen, 0};
  };

  ClusterLayout out;
  out.ids.reserve(image.partition_count());
  out.layout.partitions.reserve(image.partition_count());
  uint32_t topic_number = 0;
  for (const auto& [name, topic] : image.topics_by_name()) {
    PartitionIndex index{0};
    for (const PartitionImage& state : image.topic(topic)->partitions) {
      const TopicPartition& id = out.ids.emplace_back(TopicPartition{topic, index});
      index = index.next();
      const std::vector<BrokerId>& replicas = state.final_replicas();
      const plan::Partition& partition = out.layout.partitions.emplace_back(plan::Partition{
          .replicas = {replicas.begin(), replicas.end()},
          .bytes = usage.partition_bytes(id, state),
          .topic = topic_number,
          .movable = state.leader != kNoBroker && !(balance && state.has_move()),
      });
      for (const BrokerId replica : replicas) {
        plan::Broker& broker = broker_entry(replica);
        if (state.has_replica(replica) && !state.is_adding(replica)) continue;
        const int64_t to_come = partition.bytes - usage.replica_bytes(id, replica);
        if (to_come > 0 && broker.room > 0) broker.room -= std::min(to_come, broker.room);
      }
      out.moves_in_progress += state.has_move() ? 1 : 0;
    }
    ++topic_number;
  }
  for (auto& [id, broker] : brokers) out.layout.brokers.push_back(std::move(broker));
  return out;
}

std::set<BrokerId> decommissioning_brokers(const Image& image) {
  std::set<BrokerId> out;
  for (const auto& [id, broker] : image.brokers()) {
    if (broker.decommissioning) out.insert(id);
  }
  return out;
}

Failure check_sizes_known(const Image& image, const StorageUsage& usage,
                          const std::set<BrokerId>& leaving) {
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker.may_lead() || leaving.contains(id) || usage.disk(id).sizes_complete) continue;
    return {ErrorCode::kThrottlingQuotaExceeded,
            absl::StrCat("Broker ", id.value(),
                         " has not reported the sizes of its replicas yet. Try again.")};
  }
  return {};
}

DecidedOrRefused<proto::PlanBalanceAnswer> plan_cluster_balance(const Image& image,
                                                                const StorageUsage& usage) {
  DecidedOrRefused<proto::PlanBalanceAnswer> out;
  const std::set<BrokerId> leaving = decommissioning_brokers(image);
  out.failure = check_sizes_known(image, usage, leaving);
  if (out.failure.failed()) return out;
  const ClusterLayout cluster = cluster_layout(image, usage, leaving, Purpose::kBalance);
  const plan::Plan plan = plan::plan_balance(cluster.layout, kIgnoredBytes);
  for (const plan::Move& move : plan.moves) {
    const TopicPartition& id = cluster.ids[move.partition];
    proto::Reassignment& entry = *out.answer.add_moves();
    entry.set_topic(image.topic(id.topic)->name);
    entry.set_partition(id.index.value());
    for (const BrokerId replica : move.replicas) entry.add_replicas(replica.value());
    for (const BrokerId replica : cluster.layout.partitions[move.partition].replicas) {
      entry.add_expected(replica.value());
    }
  }
  for (size_t i = 0; i < cluster.layout.brokers.size(); ++i) {
    const plan::Broker& broker = cluster.layout.brokers[i];
    proto::PlannedBroker& entry = *out.answer.add_brokers();
    entry.set_id(broker.id.value());
    entry.set_rack(broker.rack);
    entry.set_excluded(why_excluded(image.broker(broker.id)));
    write_load(plan.before[i], entry.mutable_before());
    write_load(plan.after[i], entry.mutable_after());
  }
  out.answer.set_replicas_to_copy(plan.replicas_to_copy);
  out.answer.set_bytes_to_copy(plan.bytes_to_copy);
  out.answer.set_moves_in_progress(cluster.moves_in_progress);
  return out;
}

}  // namespace barnabas::controller
