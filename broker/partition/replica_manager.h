// The replicas of one log directory. Follows the committed image, opens and retires logs, and keeps
// the fetchers and reporters pointed at the present leaders. Used on the metadata loop, unless
// stated. It composes these parts, each of which uses only those listed before it:
//
//   ReplicaTable         the open replicas                        any thread
//   LogStartWriter       checkpoints and moves log start offsets  files thread
//   ReplicaFiles         recovers, creates and retires logs       files thread
//   ReplicaLifecycle     the queues of creations and retirements  metadata loop
//   OldCopies            copies that wait for their replacement   metadata loop
//   TrashKeeper          the copies of deleted topics             metadata loop
//   OfflineReplicas      offline replicas and retries             metadata loop
//   CompactionScheduler  rounds of compaction                     metadata loop, background thread
//   Upkeep               ticks, retention and checkpoints         metadata loop, upkeep thread

#pragma once

#include "broker/partition/compaction_scheduler.h"
#include "broker/partition/leaders.h"
#include "broker/partition/log_start_writer.h"
#include "broker/partition/throttles.h"
#include "broker/partition/trash_keeper.h"
#include "broker/partition/upkeep.h"

namespace barnabas::partition {

class ReplicaManager final : public Partitions {
 public:
  // `loop`: the broker's metadata loop. Fetchers are spread over `fetch_loops`.
  ReplicaManager(PartitionsOptions options, LogDirStorage& directory, const peer::Dialer& dialer,
                 Executor& loop, std::vector<Executor*> fetch_loops, Random& random);
  ~ReplicaManager() override;

  // At startup: opens every partition directory, in parallel if the disk benefits. Logs progress
  // and damage. A damaged partition stays offline while the others serve.
  absl::Status recover(bool clean);

  // `delta.whole`: compare everything. Strays (directories of topics that the image lacks) are
  // detected only once `registered` (the image includes this broker's registration, S8), and are
  // renamed, not deleted. New replicas are created in the background, which reads `image` again: it
  // must stay in place, and each change to it must be applied.
  void apply(const metadata::Image& image, const metadata::Delta& delta, BrokerEpoch own_epoch,
             bool registered);
  // Runs `then` once the replicas of all images so far are created or retired, at once if they are.
  // Calls complete in order.
  void when_replicas_applied(Task then) { lifecycle_.when_replicas_applied(std::move(then)); }
  // True if some replicas could not be created yet. apply() retries them.
  bool lacks_replicas() const { return !lifecycle_.awaited().empty(); }
  SizeReporter* size_reporter() { return options_.sizes.get(); }
  void add_to(proto::Heartbeat& heartbeat) const {
    trash_.add_to(heartbeat);
    offline_.add_to(heartbeat);
  }
  // Writes high watermark, recovery point and log start checkpoints; background deletion.
  void tick();

  // ---- Partitions ----
  std::shared_ptr<Partition> find(const TopicPartition& id) const override {
    return table_.find(id);
  }
  std::vector<std::shared_ptr<Partition>> all() const override {
    const Shells here = table_.all();
    return {here->begin(), here->end()};
  }
  replication::RateLimit* leader_throttle() override { return &throttles_.outgoing(); }
  uint64_t restore_files() override { return directory_.restore_files(); }

  // Ends compaction after its current steps; thread-safe. Before the background loop is stopped.
  void stop_compaction() { compaction_.stop(); }
  // A clean stop: closes every log, checkpoints; OK only if everything is on disk.
  absl::Status stop();
  // The disk has failed: releases every replica, and waits for no thread. No call follows but
  // find(), all() and when_replicas_applied().
  void take_offline();

  // The directory's files thread, and the functions for its jobs.
  FileWorker& worker() { return worker_; }
  ReplicaFiles& files() { return files_; }

  // ---- Moves between directories, one at a time ----
  // That replica is not compacted, and not replaced if it goes offline.
  void set_moving(std::optional<TopicPartition> id) {
    compaction_.skip(id);
    offline_.set_moving(id);
  }
  // Keeps the replica out of service here, whatever the metadata says, until one of the next two
  // calls. The slot holds the replica if it was open. Only jobs of worker() may use the slot.
  std::shared_ptr<Shell> hold(const ReplicaDirectory& replica);
  // Serves the replica in the slot, after the last such job. An empty slot counts as damage.
  void serve_held(const metadata::Image& image);
  // Retires the replica's files, if there are any. `keep`: see Retirement.
  void drop_held(const metadata::Image& image, bool keep);

 private:
  // The open replicas of the topics whose own settings have changed.
  std::vector<Shell> reconfigured(const metadata::Image& image, const metadata::Delta& delta) const;
  // The local partitions that `delta` may have changed, or all of them if `all` is set.
  std::set<TopicPartition> concerned(const metadata::Image& image, const metadata::Delta& delta,
                                     bool all) const;
  void retire(const metadata::Image& image, const TopicPartition& id, bool stray);
  void move_to_trash(const metadata::Image& image, const Shell& going);
  // Ends all use of an open replica by this class.
  void remove(const TopicPartition& id);
  void update_settings(const metadata::Image& image, const metadata::Delta& delta, bool all);
  void update(const metadata::Image& image, const Shell& here);
  // Adds a replica whose log was opened again to the table.
  void serve(const metadata::Image& image, const Shell& here);
  void published(const metadata::Image& image, const metadata::Delta& added);

  const PartitionsOptions options_;
  LogDirStorage& directory_;
  const std::unique_ptr<Random> random_;
  FileWorker worker_;  // for the files thread
  ReplicaTable table_;
  LogStartWriter log_starts_;
  ReplicaFiles files_;
  Throttles& throttles_ = *options_.throttles;
  Leaders leaders_;
  ReplicaLifecycle lifecycle_;
  OldCopies old_copies_{options_, directory_, worker_, lifecycle_};
  TrashKeeper trash_{options_, directory_, table_, lifecycle_, old_copies_};
  OfflineReplicas offline_;
  CompactionScheduler compaction_;
  Upkeep upkeep_;
  std::shared_ptr<Shell> held_;
  bool judged_ = false;                     // the first valid image has been applied
  BrokerEpoch own_epoch_ = kNoBrokerEpoch;  // with `epochs_`, as of the last apply()
  std::map<BrokerId, BrokerEpoch> epochs_;
};

}  // namespace barnabas::partition
