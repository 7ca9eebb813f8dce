// One broker of the replication world. Its disk survives a crash; its replica, fetchers and
// listener do not.

#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "broker/partition/shell/partition_shell.h"
#include "broker/partition/testing/replica_port.h"
#include "broker/replication/leader_replication.h"
#include "common/sim/sim_transport.h"
#include "common/sim/simulation.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::partition::testing {

// The simulated partition.
metadata::TopicPartition world_partition();

class World;

class Node final : public Proposer, public LogStarts, public RecoveryPoints {
 public:
  Node(World& world, int32_t id);
  void start();
  void crash(bool power);
  void metadata(uint64_t version, const metadata::PartitionImage& state,
                const std::map<BrokerId, BrokerEpoch>& epochs);
  void propose(InSyncProposal proposal) override;
  void wanted(const metadata::TopicPartition& id) override;
  absl::Status lower(const std::string& topic, PartitionIndex index, Offset to) override;
  void tick();

  World& world_;
  const BrokerId id;
  const std::string name;
  storage::MemoryDisk disk;
  std::optional<Offset> written_start;  // the checkpointed log start; survives every crash
  bool up = false;
  uint64_t incarnation = 0;
  uint64_t applied = 0;  // metadata version
  SimExecutor* loop = nullptr;
  std::unique_ptr<SimTransport> transport;
  std::unique_ptr<storage::FlushScheduler> flusher;
  std::shared_ptr<PartitionShell> shell;
  std::map<BrokerId, std::shared_ptr<replication::LeaderReplication>> leaders;
  BrokerId following = kNoBroker;
  LeaderEpoch following_epoch = kNoLeaderEpoch;
  std::unique_ptr<ReplicaPort> port;
  // The high watermark and the leader epoch that were last logged.
  Offset mark{0};
  LeaderEpoch seen = kNoLeaderEpoch;
};

}  // namespace barnabas::partition::testing
