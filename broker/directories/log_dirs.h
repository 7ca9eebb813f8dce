// All entries of log.dirs, and their replicas as one set. A directory that is missing or fails goes
// offline until the next start, and the broker serves with the others. The failure of the last one
// is returned as an error.
//
//   open() -> make_replicas() -> recover() -> write_epoch() -> watch(), every second -> close()
//
// Used on the metadata loop, except where Partitions, LogDirAccess or a comment say otherwise.

#pragma once

#include <deque>
#include <set>

#include "broker/directories/log_dir.h"
#include "broker/directories/move_queue.h"
#include "broker/directories/unplaced_replicas.h"
#include "broker/partition/size_reporter.h"
#include "broker/partition/throttles.h"
#include "common/task_scope.h"

namespace barnabas::directories {

class LogDirs final : public partition::Partitions, public partition::LogDirAccess {
 public:
  // `disks`: one for each entry.
  LogDirs(const broker::BrokerConfig& config, const std::vector<DiskSeams>& disks, Executor& loop,
          Conditions& conditions);

  // ---- Start ----
  absl::Status open(Random& random);
  // `attached` and `report`: see MoveContext.
  void make_replicas(const ReplicaWiring& wiring, std::function<bool()> attached,
                     std::function<void()> report, Random& random);
  absl::Status recover(Random& random);
  // Refuses the directories of another cluster. Otherwise `done` runs once every online directory
  // has the cluster id and the epoch on disk (S10).
  absl::Status write_epoch(const std::string& cluster_id, BrokerEpoch epoch,
                           std::function<void(const absl::Status&)> done);
  void write_controllers(const std::vector<Endpoint>& controllers);

  // In the order of log.dirs. Thread-safe.
  const std::deque<LogDir>& entries() const { return entries_; }
  const std::vector<LogDir*>& online() const { return online_; }
  const LogDir& newest() const;  // the online one with the highest stored broker epoch
  // Also once log.dirs has shrunk to one entry: the replicas of a removed directory must stay
  // offline.
  bool has_several() const { return several_; }
  // Whether an image with this registration was applied.
  bool has_metadata() const { return context_.image != nullptr; }
  const std::string& cluster_id() const { return cluster_id_; }  // at open(); empty: none yet
  // Thread-safe. Of several directories, the space is the fullest one's, and counts are sums.
  const partition::DiskState& state() const {
    return several_ ? combined_ : entries_.front().storage().state();
  }
  partition::SizeReporter& sizes() { return *sizes_; }

  // ---- Metadata ----
  // These two: see ReplicaManager.
  void apply(const metadata::Image& image, const metadata::Delta& delta, BrokerEpoch own_epoch,
             bool registered);
  void when_replicas_applied(Task then);
  // Retries the replicas and the level of the last image, if a full disk has refused them.
  void retry(BrokerEpoch own_epoch);
  // Adds the directories, and asks the controller to place replicas and to commit moves.
  void add_to(proto::Heartbeat& heartbeat) const;
  // Clients wait for the controller to act on add_to().
  bool is_urgent() const;

  // ---- Partitions and LogDirAccess ----
  std::shared_ptr<partition::Partition> find(const TopicPartition& id) const override;
  std::vector<std::shared_ptr<partition::Partition>> all() const override;
  replication::RateLimit* leader_throttle() override { return &throttles_->outgoing(); }
  std::vector<partition::LogDirView> describe() const override { return moves_->describe(); }
  std::optional<size_t> index_of(std::string_view path) const override;
  kafka::ErrorCode move(const TopicPartition& id, size_t to) override;
  const partition::DiskState* full_disk_of(const TopicPartition& id) const override;

  // ---- Once a second ----
  // Takes failed directories offline.
  absl::Status watch(bool paused);
  void tick();

  // ---- End ----
  // Ends moves and scrubbing.
  void stop();
  // Not OK unless every directory that has served is on disk. A thread may then hang.
  absl::Status close();
  // Ends compaction after its current steps; thread-safe. Before the background loops are stopped.
  void stop_compaction();
  // Destroys them, while the parts in ReplicaWiring still exist.
  void drop_replicas();

 private:
  void read_used_paths();
  void write_used_paths();
  void stop_awaiting_epoch(const LogDir& dir);
  void report_offline(const LogDir& dir, const absl::Status& why);
  absl::Status take_offline(LogDir& dir, const absl::Status& seen);
  void apply_to_replicas(const metadata::Image& image, const metadata::Delta& delta,
                         BrokerEpoch own_epoch, bool registered);
  void read_settings(const metadata::Image& image);
  void update_proposers();
  void forward_apply_waiters();
  bool is_cordoned() const;
  void combine_states();

  const broker::BrokerConfig& config_;
  Conditions& conditions_;
  // The limits on rates hold for all directories together.
  const std::shared_ptr<partition::Throttles> throttles_;
  std::shared_ptr<partition::SizeReporter> sizes_;
  std::deque<LogDir> entries_;
  std::vector<std::string> paths_;  // of `entries_`, normalized
  std::vector<LogDir*> online_;
  bool several_;
  std::set<std::string> used_paths_;  // the entries that have held a log directory
  std::string cluster_id_;
  std::set<const LogDir*> awaiting_epoch_;
  std::function<void(const absl::Status&)> epoch_written_;
  absl::Status failed_;  // the first failure after recovery
  partition::DiskState combined_;

  MoveContext context_;             // its image is set once one includes this broker's registration
  std::optional<MoveQueue> moves_;  // as long as the replicas exist
  UnplacedReplicas unplaced_{config_.node};
  std::deque<std::pair<LogIndex, Task>> apply_waiters_;
  TaskScope tasks_{context_.loop};
};

}  // namespace barnabas::directories
