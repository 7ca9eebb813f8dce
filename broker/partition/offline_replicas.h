// The replicas that are offline. One that is damaged or lost stays so while its partition may need
// it, and is then copied again from the leader. The others are tried again
// (offline_replicas_retry.cc). Runs on the metadata loop.

#pragma once

#include "broker/partition/old_copies.h"
#include "broker/partition/replica_lifecycle.h"
#include "broker/partition/retry_schedule.h"
#include "proto/session.pb.h"

namespace barnabas::partition {

class OfflineReplicas {
 public:
  struct Events {
    // Takes a replica out of the table, or adds one to it.
    std::function<void(const TopicPartition& id)> withdraw;
    std::function<void(const metadata::Image& image, const Shell& replica)> serve;
  };

  OfflineReplicas(const PartitionsOptions& options, LogDirStorage& directory, ReplicaTable& table,
                  ReplicaFiles& files, FileWorker& worker, ReplicaLifecycle& lifecycle,
                  OldCopies& old_copies, Events events)
      : options_(options),
        self_(options.environment.self),
        proposer_(options.environment.proposer),
        directory_(directory),
        table_(table),
        files_(files),
        worker_(worker),
        lifecycle_(lifecycle),
        old_copies_(old_copies),
        events_(std::move(events)) {}

  void recovered(UnopenedReplicas unopened) { unopened_ = std::move(unopened); }
  // Compares the recovered replicas with the first image that includes this registration.
  void check_recovered(const metadata::Image& image);
  // Drops the replicas that are no longer assigned here, so that their names can be reused. Call it
  // for each image. tick() reads `image` again.
  void drop_unassigned(const metadata::Image& image, const metadata::Delta& delta);
  // Does nothing unless the replica is damaged.
  void handle_damaged(const TopicPartition& id, const metadata::PartitionImage& state);
  // False if the replica, which is not open, must stay offline.
  bool may_create(const TopicPartition& id, const metadata::PartitionImage& state);

  // The one replica that a move has closed. It is not created, and keeps its checkpoint entries.
  void hold(ReplicaDirectory replica) { held_ = std::move(replica); }
  ReplicaDirectory release() { return std::exchange(held_, std::nullopt).value(); }
  void cannot_open(const ReplicaDirectory& replica, const absl::Status& why);
  void cannot_restore(const metadata::Image& image, const NewReplica& replica);

  // ---- offline_replicas_retry.cc ----
  // Call for each fenced replica in the table, regularly.
  void fenced(const Shell& here);
  // The replica that a move is copying stays in the table until the move has ended.
  void set_moving(std::optional<TopicPartition> id) { moving_ = id; }
  void cannot_create(const NewReplica& replica);
  // The table has a new replica.
  void serving(const TopicPartition& id);
  // Asks for new leader epochs, in the heartbeat's list of offline replicas.
  void add_to(proto::Heartbeat& heartbeat) const;
  void tick();
  // The directory has gone offline.
  void abandon();

  bool any_damaged() const { return !unopened_.damaged.empty(); }
  // The replicas whose logs are not open, including those that are being retired.
  std::set<Checkpoints::Name> without_log() const;

 private:
  struct Retry {
    OfflineLog log;
    LeaderEpoch closed_in = kNoLeaderEpoch;  // none: this process has not fenced the replica
    bool prefers_copy = true;
    bool is_running = false;
    std::string failure = {};  // of the last attempt
  };

  void verify_topic_ids(const metadata::Image& image);
  void check_last_epoch(const metadata::Image& image, const Shell& here);
  void find_lost(const metadata::Image& image);
  void find_lost_in_trash(const metadata::Image& image);
  void keep_unassigned(const metadata::Image& image);
  // True if the partition may still need this replica, so an empty log must not replace it.
  bool is_counted_on(const metadata::PartitionImage& state) const;

  void begin_retries(Retry retry);
  void end_retries(const TopicPartition& id);
  static bool needs_new_epoch(const Retry& retry, const metadata::PartitionImage& state);
  bool is_ready(const TopicPartition& id, const Retry& retry,
                const metadata::PartitionImage& state) const;
  void open_again(Retry& retry);
  void opened_again(const OfflineLog& log, const absl::StatusOr<Shell>& opened);
  void attempt_failed(Retry& retry, const absl::Status& why);
  std::string next_step() const;
  void report(std::string detail) const;
  Instant now() const { return options_.environment.clock.now(); }

  const PartitionsOptions& options_;
  const BrokerId self_;
  Proposer& proposer_;
  LogDirStorage& directory_;
  ReplicaTable& table_;
  ReplicaFiles& files_;
  FileWorker& worker_;
  ReplicaLifecycle& lifecycle_;
  OldCopies& old_copies_;
  const Events events_;
  const metadata::Image* image_ = nullptr;
  UnopenedReplicas unopened_;
  std::optional<ReplicaDirectory> held_;
  std::map<TopicPartition, Checkpoints::Name> lost_;  // the missing ones still assigned here
  RetrySchedule schedule_;
  std::map<TopicPartition, Retry> retries_;        // each is also in `unopened_.damaged`
  std::map<TopicPartition, std::string> blocked_;  // why each could not be created
  std::optional<TopicPartition> moving_;
  std::weak_ptr<PartitionShell> needs_restart_;  // one of the fenced replicas that are not retried
};

}  // namespace barnabas::partition
