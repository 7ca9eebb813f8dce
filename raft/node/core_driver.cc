#include "raft/node/core_driver.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

namespace barnabas::raft {

void CoreDriver::start(const CoreOptions& options, Recovered recovered, const EntrySource& log,
                       Random& random) {
  ++life_;
  core_ = std::make_unique<Core>(options, std::move(recovered), log,
                                 random.fork(absl::StrCat("core ", life_)), loop_.now());
}

void CoreDriver::stop() {
  core_.reset();
  ++life_;
}

void CoreDriver::arm_timer() {
  if (core_ == nullptr) return timer_.cancel();
  timer_.at(core_->next_timer(), [this] { feed(TimerFired{}); });
}

void CoreDriver::feed(Event event) {
  events_.push_back(std::move(event));
  if (stepping_) return;
  stepping_ = true;
  while (!events_.empty() && core_ != nullptr) {
    Event next = std::move(events_.front());
    events_.pop_front();
    Effects effects;
    core_->step(std::move(next), loop_.now(), effects);
    if (effects.step_down_reason != nullptr) {
      LOG(WARNING) << "controller " << core_->options().self.id.value()
                   << " steps down: " << effects.step_down_reason;
    }
    run_effects_(std::move(effects));
  }
  if (core_ == nullptr) events_.clear();
  stepping_ = false;
  arm_timer();
  run_deferred();
}

void CoreDriver::feed_next(Event event) {
  CHECK(stepping_);
  events_.push_front(std::move(event));
}

// A callback may propose at once, and relies on last_index() having advanced when propose()
// returns. So callbacks never run inside a step.
void CoreDriver::run_deferred() {
  if (telling_) return;
  telling_ = true;
  while (!told_.empty()) {
    Task next = std::move(told_.front());
    told_.pop_front();
    next();
  }
  telling_ = false;
}

}  // namespace barnabas::raft
