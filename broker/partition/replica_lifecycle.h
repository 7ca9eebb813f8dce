// The queues of replicas to create and to retire. Runs on the metadata loop. The files thread works
// on them in steps, one at a time, so that checkpoints and log starts get their turn in between.
//
//   create(), retire()  queue the work
//   advance()           starts a step: retirements, else the topic checkpoint, else creations
//   created()           publishes each new replica with the state that the image has by then
//
// Retirements go first, because a new topic may have the name of a deleted one.

#pragma once

#include <deque>
#include <functional>

#include "broker/partition/replica_files.h"
#include "common/shared_map.h"

namespace barnabas::partition {

class ReplicaLifecycle {
 public:
  struct Events {
    // Gives a new replica its committed state, before the table lists it.
    std::function<void(const metadata::Image& image, const Shell& replica)> starting;
    // After each step of creations, with the replicas that it has added to the table.
    std::function<void(const metadata::Image& image, const metadata::Delta& added)> published;
    // A replica is back from the trash, and cannot be opened.
    std::function<void(const metadata::Image& image, const NewReplica& replica)> damaged;
    // A replica cannot be created, for another cause than space. It is among awaited().
    std::function<void(const NewReplica& replica)> blocked;
  };

  ReplicaLifecycle(const PartitionsOptions& options, LogDirStorage& directory, ReplicaTable& table,
                   ReplicaFiles& files, FileWorker& worker, Events events)
      : options_(options),
        directory_(directory),
        table_(table),
        files_(files),
        worker_(worker),
        events_(std::move(events)) {}

  // Call for each image, before advance(). Later steps read `image` again.
  void image_changed(const metadata::Image& image, const metadata::Delta& delta, bool all);
  void create(const TopicPartition& id);
  void retire(Retirement retirement);
  // For a replica that LogDirStorage::belongs_in_trash(). `slot`: see Retirement::to_trash.
  void move_to_trash(const metadata::Image& image, const ReplicaDirectory& replica,
                     std::shared_ptr<Shell> slot);
  void advance();
  // Retries a failed write of the topic checkpoint.
  void tick();
  // See ReplicaManager::when_replicas_applied().
  void when_replicas_applied(Task then);
  // After the worker has stopped: completes the queued retirements on the calling thread.
  void stop();
  // After the worker was abandoned: drops the queued work.
  void abandon();

  // Replicas that were reported out of service and await creation, e.g. once there is space.
  const std::set<TopicPartition>& awaited() const { return awaited_; }
  void await(const TopicPartition& id) { awaited_.insert(id); }
  const std::deque<Retirement>& retiring() const { return to_retire_; }
  // The replicas of the running step of creations. Those from the trash have checkpoint entries.
  const std::set<Checkpoints::Name>& opening() const { return opening_; }
  // True if a step has retired directories since the last call.
  bool take_retired() { return std::exchange(retired_, false); }

 private:
  struct Creation {
    TopicPartition id;
    uint64_t number;
  };
  // The current image's verdict on a replica that is queued for creation.
  enum class Assignment { kWanted, kDeleted, kUnknown };

  Assignment assignment_of(const TopicPartition& id) const;
  void update_topics(const metadata::Image& image, const metadata::Delta& delta, bool all);
  void next_step();
  void end_step();
  void begin_retirements();
  void write_topics();
  void begin_creations();
  void created(const std::vector<NewReplica>& step);
  // False: the image still wants the replica as it was created.
  bool discard_if_outdated(const NewReplica& replica, Assignment assignment);
  // Reports that the partition's only replica starts empty. Its topic's next deletion clears that.
  void report_emptied(const Uuid& topic, const std::string& detail) const;
  void creation_failed(const NewReplica& replica);
  void run_apply_waiters();

  const PartitionsOptions& options_;
  LogDirStorage& directory_;
  ReplicaTable& table_;
  ReplicaFiles& files_;
  FileWorker& worker_;
  const Events events_;
  const metadata::Image* image_ = nullptr;
  uint64_t queued_ = 0;             // numbers the entries of both queues in one sequence
  std::deque<Creation> to_create_;  // entries of both queues stay until their step is done
  std::deque<Retirement> to_retire_;
  std::map<TopicPartition, Assignment> creating_;  // the ids in to_create_
  std::set<TopicPartition> awaited_;
  std::set<Checkpoints::Name> opening_;
  std::deque<std::pair<uint64_t, Task>> apply_waiters_;
  SharedMap<std::string, storage::StoredTopic> topics_;  // the files thread gets copies
  bool topics_stale_ = false;         // `topics_` is to be written before the next creation
  bool topics_write_failed_ = false;  // the last write failed
  bool stepping_ = false;
  bool retired_ = false;
};

}  // namespace barnabas::partition
