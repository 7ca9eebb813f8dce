// The replicas that are damaged or lost. Each stays offline while its partition may need it, and is
// then copied again from the leader. Runs on the metadata loop.

#pragma once

#include "broker/partition/old_copies.h"
#include "broker/partition/replica_lifecycle.h"

namespace barnabas::partition {

class OfflineReplicas {
 public:
  OfflineReplicas(const PartitionEnvironment& environment, LogDirStorage& directory,
                  ReplicaTable& table, ReplicaFiles& files, FileWorker& worker,
                  ReplicaLifecycle& lifecycle, OldCopies& old_copies)
      : self_(environment.self),
        proposer_(environment.proposer),
        directory_(directory),
        table_(table),
        files_(files),
        worker_(worker),
        lifecycle_(lifecycle),
        old_copies_(old_copies) {}

  void recovered(UnopenedReplicas unopened) { unopened_ = std::move(unopened); }
  // Compares the recovered replicas with the first image that includes this registration.
  void check_recovered(const metadata::Image& image);
  // Drops the replicas that are no longer assigned here, so that their names can be reused.
  void drop_unassigned(const metadata::Image& image, const metadata::Delta& delta);
  // Does nothing unless the replica is damaged.
  void handle_damaged(const TopicPartition& id, const metadata::PartitionImage& state);
  // False if the replica, which is not open, must stay offline.
  bool may_create(const TopicPartition& id, const metadata::PartitionImage& state);

  // The one replica that a move has closed. It is not created, and keeps its checkpoint entries.
  void hold(ReplicaDirectory replica) { held_ = std::move(replica); }
  ReplicaDirectory release() { return std::exchange(held_, std::nullopt).value(); }
  void cannot_open(const ReplicaDirectory& replica, const std::string& why);
  void cannot_restore(const metadata::Image& image, const NewReplica& replica);

  bool any_damaged() const { return !unopened_.damaged.empty(); }
  // The replicas whose logs are not open, including those that are being retired.
  std::set<Checkpoints::Name> without_log() const;

 private:
  void verify_topic_ids(const metadata::Image& image);
  void check_last_epochs(const metadata::Image& image);
  void find_lost(const metadata::Image& image);
  void find_lost_in_trash(const metadata::Image& image);
  void keep_unassigned(const metadata::Image& image);
  // True if the partition may still need this replica, so an empty log must not replace it.
  bool is_counted_on(const metadata::PartitionImage& state) const;

  const BrokerId self_;
  Proposer& proposer_;
  LogDirStorage& directory_;
  ReplicaTable& table_;
  ReplicaFiles& files_;
  FileWorker& worker_;
  ReplicaLifecycle& lifecycle_;
  OldCopies& old_copies_;
  UnopenedReplicas unopened_;
  std::optional<ReplicaDirectory> held_;
  std::map<TopicPartition, Checkpoints::Name> lost_;  // the missing ones still assigned here
};

}  // namespace barnabas::partition
