// One partition with a known history, on a cluster that is stopped, damaged and started again.
//
//   history   a trim, an aborted transaction, several segments and leader epochs, a checkpoint,
//             and then batches above the recovery point: some journaled, some synced in the segment
//   damage    to broker 1, the preferred leader, which starts first

#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/partition/replica/partition.h"
#include "tests/simulation/cluster/cluster.h"

namespace barnabas::simulation {

enum class Ending { kCleanStop, kKill, kPowerCut };

class DamageTrial {
 public:
  static constexpr char kVictim[] = "b1";
  static constexpr char kReplica[] = "/broker/t-0/";

  struct StoredBatch {
    std::string bytes;
    int64_t timestamp = 0;
    // On the victim's disk.
    std::string path;
    uint64_t position = 0;
  };

  // Writes the history. The cluster is then running.
  explicit DamageTrial(int replicas);

  void end(Ending ending);
  // Starts all nodes, and runs until the scrubbers have made a pass.
  void start();
  void run(Duration time) { cluster_.simulation().run_for(time); }

  storage::MemoryDisk& disk() { return cluster_.disk(kVictim); }
  // The victim's files that are not about to be removed.
  std::vector<std::string> files();
  // The acknowledged batches that were not trimmed, by base offset.
  const std::map<Offset, StoredBatch>& batches() const { return batches_; }
  Offset recovery_point() const { return recovery_point_; }
  uint64_t damaged_files();

  // Empty if every replica is in sync and holds every batch but `may_lose`, each lost batch is
  // reported, lookups are right, and the partition is writable. `may_cut`: batches above the
  // recovery point may be cut off without a report.
  std::string judge(const std::set<Offset>& may_lose = {}, bool may_cut = false);

 private:
  using Replica = std::shared_ptr<partition::Partition>;

  void wait(const char* what, absl::AnyInvocable<bool()> done);
  // Runs `task` on the node's loop.
  void on(const std::string& node, absl::FunctionRef<void(Executor&)> task);
  const metadata::PartitionImage* state();
  bool is_whole();
  std::string leader() { return Cluster::broker_name(state()->leader.value()); }
  Replica replica(const std::string& broker);
  void create_topic();
  bool append(size_t value_bytes, bool transactional = false);
  void abort_transaction();
  bool remember(const partition::ProduceResult& answer);
  void locate_batches();
  std::string judge_replica(const std::string& broker, const std::set<Offset>& may_lose);
  std::string judge_lookups();

  const int replicas_;
  Cluster cluster_;
  metadata::TopicPartition id_;
  int64_t timestamp_ = 0;
  int32_t sequence_ = 0;
  Offset aborted_ = kNoOffset;
  Offset recovery_point_;
  std::map<Offset, StoredBatch> batches_;
};

}  // namespace barnabas::simulation
