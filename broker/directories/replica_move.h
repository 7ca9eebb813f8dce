// Moves one replica to another log directory of its broker (S49). Runs on the metadata loop, and
// hands each step to the files thread of the disk that it touches.
//
//   copying --little is left--> switching --the copy is durable and open--> committing --> done
//      |                            |                                          |
//      '--failure--> done           '--failure--> reopening <--`to` is offline-'
//                                                     '--> resuming --new leader epoch--> done
//
// The replica serves only while it is copying. The controller's commit decides which copy counts,
// also after a crash. So once the commit was requested, only the image can end the wait.

#pragma once

#include <functional>
#include <memory>

#include "broker/directories/log_copy.h"
#include "broker/directories/log_dir.h"
#include "proto/session.pb.h"

namespace barnabas::directories {

// The name of a copy in progress. It has the topic's id, because names can have 249 characters.
std::string future_name(const TopicPartition& id);
std::optional<TopicPartition> parse_future_name(const std::string& name);

struct MoveContext {
  BrokerId self;
  Executor& loop;
  std::function<bool()> attached{};  // to an active controller
  std::function<void()> report{};    // sends a heartbeat now
  const metadata::Image* image = nullptr;
  int64_t bytes_per_second = 0;  // 0: no limit
};

class ReplicaMove : public std::enable_shared_from_this<ReplicaMove> {
 public:
  // Named limits: of one read and write, and of what is left to copy when the replica closes.
  static constexpr int64_t kMaxStepBytes = int64_t{4} << 20;
  static constexpr uint64_t kMaxSwitchBytes = uint64_t{8} << 20;

  struct Events {
    // `closing`: from now on the replica is open in no directory.
    std::function<void(uint64_t bytes, Offset end, bool closing)> progress;
    // Once. kCancelled: the move is no longer wanted. It may destroy this object.
    std::function<void(const absl::Status&)> done;
  };

  ReplicaMove(const MoveContext& context, std::shared_ptr<partition::Partition> replica,
              const LogDir& from, const LogDir& to, Events events);

  void start();
  // Has no effect once the replica has closed.
  void cancel();
  // Call before the directories apply an image, which may reuse the replica's name.
  void release_if_unassigned();
  // Call after they have, and after a directory has failed.
  void check();

  const TopicPartition& id() const { return id_; }
  const LogDir& to() const { return to_; }
  bool awaits_controller() const {
    return phase_ == Phase::kCommitting || phase_ == Phase::kResuming;
  }
  void add_to(proto::LogDirectories& report) const;

 private:
  enum class Phase { kCopying, kSwitching, kCommitting, kReopening, kResuming, kDone };
  struct Work;  // the state that the steps pass between the two files threads
  using Step = absl::AnyInvocable<absl::Status(Work&)>;

  // Runs `step`, and then `next` or fail(), unless the phase has changed meanwhile.
  void run(const LogDir& on, Step step, void (ReplicaMove::*next)());
  void after(Duration delay, void (ReplicaMove::*next)());
  void plan_round();
  void round_planned();
  void read();
  void write();
  void written();
  void close();
  void publish();
  void ask_controller();
  void fail(const absl::Status& why);
  void drop_copy();
  void finish(const absl::Status& status);

  const MoveContext& context_;
  const std::shared_ptr<partition::Partition> replica_;
  const TopicPartition id_ = replica_->id();
  const LogDir& from_;
  const LogDir& to_;
  const Events events_;
  const std::shared_ptr<Work> work_;
  Phase phase_ = Phase::kCopying;
  int rounds_ = 0;
  Instant step_began_;
  LeaderEpoch closed_in_ = kNoLeaderEpoch;
  bool holds_copy_ = false;
  absl::Status failure_;
};

}  // namespace barnabas::directories
