// The requested moves between a broker's log directories. They run one at a time. Each has a
// "-future" directory at its destination, from which the next start resumes the request.
//
// Runs on the metadata loop, unless stated.

#pragma once

#include <deque>
#include <map>
#include <memory>

#include "broker/directories/replica_move.h"
#include "broker/partition/log_dir_access.h"
#include "common/metrics/conditions.h"
#include "common/task_scope.h"

namespace barnabas::directories {

class MoveQueue {
 public:
  static constexpr Duration kFailureShownFor = std::chrono::minutes(10);

  MoveQueue(const MoveContext& context, const std::deque<LogDir>& directories,
            Conditions& conditions)
      : context_(context), directories_(directories), conditions_(conditions) {}

  // Thread-safe.
  kafka::ErrorCode request(const TopicPartition& id, const LogDir& to);
  std::vector<partition::LogDirView> describe() const;

  // After the first image: queues the moves of the previous run again.
  void resume();
  void tick();
  // Starts no further move, and drops the running one. The directories stop next.
  void stop();
  ReplicaMove* running() const { return running_.get(); }

 private:
  struct Request {
    const LogDir* to;
    partition::LogDirView::Future future;
  };

  // The directory in which the replica is open, or nullptr. Thread-safe.
  const LogDir* holder_of(const TopicPartition& id) const;
  // Makes the "-future" directories and the running move match the requests.
  void advance();
  void set_future(const TopicPartition& id, const LogDir* to);
  void start(const TopicPartition& id, const LogDir& to);
  void ended(const TopicPartition& id, const LogDir& to, const absl::Status& status);
  void add_replicas(const LogDir& directory, partition::LogDirView& view) const REQUIRES(mutex_);
  void mark_changed(const TopicPartition& id) REQUIRES(mutex_);

  const MoveContext& context_;
  const std::deque<LogDir>& directories_;
  Conditions& conditions_;
  TaskScope tasks_{context_.loop};
  bool stopped_ = false;
  std::shared_ptr<ReplicaMove> running_;
  std::map<TopicPartition, const LogDir*> futures_;
  std::map<TopicPartition, Instant> failures_;

  mutable Mutex mutex_;
  std::map<TopicPartition, Request> requests_ GUARDED_BY(mutex_);
  std::set<TopicPartition> changed_ GUARDED_BY(mutex_);
  // The running move, once it has closed the replica.
  std::optional<Request> switching_ GUARDED_BY(mutex_);
  const LogDir* switching_from_ GUARDED_BY(mutex_) = nullptr;
};

}  // namespace barnabas::directories
