// Owns the Raft core and steps it one event at a time. An event that an effect causes is queued
// behind the current step. The node has no core before formation, while it fetches lost state, and
// after a storage failure.

#pragma once

#include <absl/functional/any_invocable.h>
#include <glog/logging.h>

#include <deque>
#include <memory>
#include <utility>

#include "common/executor.h"
#include "common/random.h"
#include "common/timer.h"
#include "raft/core/core.h"

namespace barnabas::raft {

class CoreDriver {
 public:
  using RunEffects = absl::AnyInvocable<void(Effects)>;
  CoreDriver(Executor& loop, RunEffects run_effects)
      : loop_(loop), run_effects_(std::move(run_effects)), timer_(loop) {}

  // Creates the core. Its timeouts begin with arm_timer() or the first event.
  void start(const CoreOptions& options, Recovered recovered, const EntrySource& log,
             Random& random);
  void arm_timer();
  void stop();

  bool running() const { return core_ != nullptr; }
  const Core& core() const {
    CHECK(running());
    return *core_;
  }
  bool is_voter() const {
    return running() && core_->configuration().contains(core_->options().self);
  }
  // Changes with every start() and stop(). Ignore disk completions issued under an earlier value.
  uint64_t life() const { return life_; }

  // Drops the event if there is no core.
  void feed(Event event);
  // Puts the event ahead of all queued ones. Only while the effects of a step are running.
  void feed_next(Event event);

  // Runs `task` once the event queue is empty. For calls into the state machine and its callbacks.
  void defer(Task task) { told_.push_back(std::move(task)); }
  void run_deferred();

 private:
  Executor& loop_;
  RunEffects run_effects_;
  std::unique_ptr<Core> core_;
  uint64_t life_ = 0;
  std::deque<Event> events_;
  bool stepping_ = false;
  std::deque<Task> told_;
  bool telling_ = false;
  Timer timer_;
};

}  // namespace barnabas::raft
