#include "controller/brokers/directory_placement.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <vector>

#include "common/probe.h"
#include "controller/decide/rules/partition_sweep.h"

namespace barnabas::controller {
namespace {

using metadata::PartitionImage;
using metadata::TopicPartition;

struct DirectoryLoad {
  Uuid id;
  bool cordoned;
  int64_t room;  // once its replicas have caught up
  int64_t reserve;
  bool demoted;
  int64_t replicas = 0;

  bool takes(int64_t bytes) const { return !cordoned && room - reserve >= bytes; }
  // Most new replicas are empty, so room alone would put a whole topic on one disk.
  auto rank(int64_t bytes) const {
    return std::tuple(!cordoned, takes(bytes), room >= bytes, !demoted,
                      std::max<int64_t>(room, 0) / (replicas + 1), -replicas);
  }
  void add(int64_t bytes) {
    room = std::max<int64_t>(room - std::max<int64_t>(bytes, 0), -1);
    ++replicas;
  }
};

std::vector<DirectoryLoad> online_directories(const metadata::BrokerImage& broker,
                                              const proto::LogDirectories& report,
                                              const StorageUsage& usage) {
  std::vector<DirectoryLoad> out;
  for (const auto& directory : report.directories()) {
    const Uuid id = Uuid::from_bytes(directory.id()).value_or(Uuid());
    if (directory.failed() || !broker.has_directory(id)) continue;
    out.push_back({id, directory.cordoned(), std::max<int64_t>(directory.room_bytes(), 0),
                   usage.reserve_of(std::max<int64_t>(directory.total_bytes(), 0)),
                   broker.is_demoted(id)});
  }
  return out;
}

// A rebuild removes the replica from the ELR. If that left only the leader, damage to the leader
// would leave no replica to elect, even after the offline disk has returned. So a third replica
// must join the ISR first. With two replicas, only the rebuild can restore the second copy.
bool is_needed_as_second_copy(const PartitionImage& state, BrokerId broker) {
  INJECTED_BUG("controller: a rebuild leaves one trusted copy", return false);
  return state.in_sync.size() == 1 && state.eligible == std::vector{broker} &&
         state.replication_factor() > 2;
}

// An empty log may replace the replica only while a leader has every committed record.
bool may_rebuild(const PartitionImage& state, BrokerId broker, const StorageUsage& usage) {
  INJECTED_BUG("controller: rebuilds a replica without a leader", return true);
  return state.leader != kNoBroker && !state.is_in_sync(broker) &&
         !is_needed_as_second_copy(state, broker) && usage.disk(state.leader).sizes_complete;
}

void place_replicas(const metadata::Image& image, const metadata::BrokerImage& broker,
                    std::vector<DirectoryLoad> loads, const StorageUsage& usage,
                    PartitionSweep& sweep) {
  if (loads.empty()) return;
  std::vector<TopicPartition> waiting;
  image.for_each_partition_of(
      broker.id, [&](const TopicPartition& id, const PartitionImage& state) {
        const Uuid entry = state.directory_of(broker.id);
        if (const auto load = std::ranges::find(loads, entry, &DirectoryLoad::id);
            load != loads.end()) {
          load->add(state.is_in_sync(broker.id)
                        ? 0
                        : usage.partition_bytes(id, state) - usage.replica_bytes(id, broker.id));
        } else if (entry.is_none() ||
                   (broker.is_offline(state) && may_rebuild(state, broker.id, usage))) {
          waiting.push_back(id);
        }
      });
  for (const TopicPartition& id : waiting) {
    const PartitionImage& state = *image.partition(id);
    const int64_t bytes = usage.partition_bytes(id, state);
    DirectoryLoad& best = *std::ranges::max_element(
        loads, {}, [bytes](const DirectoryLoad& load) { return load.rank(bytes); });
    const bool rebuilds = broker.is_offline(state);
    // A rebuild must not fill a disk whose own replicas work.
    if (rebuilds && !best.takes(bytes)) continue;
    PartitionIntent intent;
    intent.placed = {broker.id, best.id, rebuilds};
    if (rebuilds) intent.distrusted = broker.id;
    if (!sweep.add(id, intent)) return;
    best.add(bytes);
  }
}

void commit_move(const metadata::Image& image, const metadata::BrokerImage& broker,
                 const proto::LogDirectories::Move& move, PartitionSweep& sweep) {
  const TopicPartition id{Uuid::from_bytes(move.topic_id()).value_or(Uuid()),
                          PartitionIndex{move.index()}};
  const Uuid to = Uuid::from_bytes(move.to()).value_or(Uuid());
  const PartitionImage* state = image.partition(id);
  if (state == nullptr || state->partition_epoch.value() != move.partition_epoch() ||
      !state->has_replica(broker.id) || !broker.has_directory(to)) {
    return;
  }
  PartitionIntent intent;
  intent.placed = {broker.id, to, /*reopened=*/true};
  sweep.add(id, intent);
}

}  // namespace

proto::Decision decide_directory_placement(const metadata::Image& image, Incarnation who,
                                           const proto::LogDirectories& report,
                                           const StorageUsage& usage, const Limits& limits) {
  proto::Decision decision;
  const metadata::BrokerImage* broker = image.broker(who.broker);
  if (broker == nullptr || broker->epoch != who.epoch || !broker->several_directories)
    return decision;
  const auto eligibility = eligibility_in(image);
  PartitionSweep sweep(image, eligibility, limits.max_changes, decision);
  if (report.has_move()) commit_move(image, *broker, report.move(), sweep);
  // Both could change one partition, so placement waits for the next heartbeat.
  if (report.wants_placement() && decision.records().empty()) {
    place_replicas(image, *broker, online_directories(*broker, report, usage), usage, sweep);
  }
  return decision;
}

}  // namespace barnabas::controller
