// Keeps a broker's store up to date with _schemas, and appends to that topic. It has one request to
// the leader in flight: when a caller waits, and otherwise once a second.
//
//   sync():  [awaits controller] -> [asked controller] -> [awaits read] -> [in a read] -> done
//                       only with Proof::kController, or if the topic does not seem to exist
//
// An append names the offset at which it was decided, so it can be sent any number of times. Its
// outcome is known once some batch is committed at that offset (S50).
//
// Lives on the registry's loop. A shared_ptr must own it.

#pragma once

#include <absl/functional/any_invocable.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/peer/request_link.h"
#include "broker/registry/log/parts.h"
#include "broker/registry/log/replayer.h"
#include "broker/registry/log/topic_state.h"
#include "common/random.h"
#include "common/timer.h"

namespace barnabas::registry {

// The evidence that a broker has every acknowledged record.
enum class Proof {
  kLeader,      // it may have been replaced without knowing
  kController,  // also confirms the leader (S51)
};

class Follower final : public std::enable_shared_from_this<Follower>, peer::RequestLinkEvents {
 public:
  static constexpr Duration kPollInterval = std::chrono::seconds(1);
  static constexpr Duration kRetryInterval = std::chrono::milliseconds(10);
  static constexpr Duration kControllerWait = std::chrono::seconds(2);
  // The condition schemas_unavailable is raised after so long without a complete read.
  static constexpr Duration kUnavailableAfter = std::chrono::seconds(15);

  // Runs once, on the loop, and never inside the call that gets it.
  using Done = absl::AnyInvocable<void(absl::Status)>;

  Follower(const LogParts& parts, SharedStore& store, std::unique_ptr<Random> random)
      : parts_(parts), random_(std::move(random)), replayer_(store) {}

  void start();
  // Fails all that wait, now and later.
  void stop();

  // OK: the store has all that was acknowledged before this call.
  void sync(Proof proof, Instant deadline, Done done);
  // One at a time. OK: the records are committed and replayed. ABORTED: the store has changed since
  // `decided_at`, so decide again. After any other error they may still be appended.
  void append(const Records& records, Position decided_at, Instant deadline, Done done);
  // Lets other brokers append, after an append that did not succeed.
  void end_turn();

  // As of the last request.
  const TopicState& topic() const { return topic_; }
  Position position() const { return replayer_.position(); }
  const std::string& unreadable() const { return replayer_.unreadable(); }
  std::string lost() const { return replayer_.lost(); }
  Duration behind_for() const { return parts_.loop.now() - caught_up_at_; }

 private:
  enum class Stage { kAwaitsController, kAskedController, kAwaitsRead, kInRead };
  struct Waiter {
    Stage stage;
    bool is_confirmed;
    Instant deadline;
    Done done;
  };
  struct Append {
    Position at;
    Buffer batch;
    Instant deadline;
    Done done;
    bool has_landed = false;
    std::string refusal = "it was not committed in time";
  };

  void advance_soon();
  void advance();
  void tick();
  void follow_image();
  void ask_controller();
  void controller_answered(const absl::StatusOr<proto::AdminAnswer>& answer);
  void ask_leader();
  void leader_answered(const kafka::SchemaLogResponse& response);
  void request_failed(std::string why);
  void start_again(bool is_loss);
  void caught_up();
  void report() const;

  size_t move_waiters(Stage from, Stage to);
  void finish_waiters(absl::FunctionRef<bool(const Waiter&)> is_due, const absl::Status& status);
  void finish_append(absl::Status status);

  void link_ready() override { advance_soon(); }
  void link_lost() override;

  const LogParts parts_;
  const std::unique_ptr<Random> random_;
  Replayer replayer_;
  TopicState topic_;
  std::unique_ptr<peer::RequestLink> link_;  // null unless another broker leads
  std::vector<Waiter> waiters_;
  std::optional<Append> append_;
  uint64_t request_ = 0;  // a response to an earlier one is dropped
  bool is_asking_leader_ = false;
  bool is_asking_controller_ = false;
  bool has_more_ = true;  // to read
  bool pauses_ = false;   // until the next tick
  bool keeps_turn_ = false;
  bool is_advance_posted_ = false;
  bool is_stopped_ = false;
  Instant asked_at_;
  Instant caught_up_at_;
  Instant load_began_at_;
  int64_t log_start_ = 0;  // as of the last response
  std::string trouble_;
  Timer timer_{parts_.loop};
  Instant timer_at_;
};

}  // namespace barnabas::registry
