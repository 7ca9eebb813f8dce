// A one-shot timer that is cancelled when its owner is destroyed.

#pragma once

#include <utility>

#include "common/executor.h"

namespace barnabas::raft {

class Timer {
 public:
  explicit Timer(Executor& loop) : loop_(loop) {}
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;
  ~Timer() { cancel(); }

  // Both replace the pending task, if there is one.
  template <typename F>
  void at(Instant when, F task) {
    cancel();
    id_ = loop_.at(when, [this, task = std::move(task)] {
      id_ = 0;
      task();
    });
  }
  template <typename F>
  void after(Duration delay, F task) {
    at(loop_.now() + delay, std::move(task));
  }

  void cancel() { loop_.cancel(std::exchange(id_, 0)); }
  bool pending() const { return id_ != 0; }

 private:
  Executor& loop_;
  TimerId id_ = 0;
};

}  // namespace barnabas::raft
