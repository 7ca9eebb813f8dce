// A one-shot timer that is cancelled when it is destroyed.

#pragma once

#include <utility>

#include "common/executor.h"

namespace barnabas {

// Use it on the loop's thread only. That includes destroying or moving it while it is pending.
// It stops being pending when its task starts, is cancelled, or is dropped by a loop that stops.
// From then on it does not touch the loop, so it may outlive the loop.
//
// The task may set the timer again, move it or destroy it. A task that captures at most one
// pointer is stored without an allocation.
class Timer {
 public:
  explicit Timer(Executor& loop) : loop_(&loop) {}
  Timer(Timer&& other) noexcept { take_over(other); }
  Timer& operator=(Timer&& other) noexcept {
    if (this == &other) return *this;
    cancel();
    take_over(other);
    return *this;
  }
  ~Timer() { cancel(); }

  // Both replace the pending task, if there is one.
  template <typename F>
  void at(Instant when, F task) {
    cancel();
    id_ = loop_->at(when, Pending<F>{std::move(task), BackLink(*this)});
  }
  template <typename F>
  void after(Duration delay, F task) {
    at(loop_->now() + delay, std::move(task));
  }

  void cancel() {
    if (link_ != nullptr && link_->detach()) loop_->cancel(id_);
  }
  bool pending() const { return link_ != nullptr; }

 private:
  // The part of the pending task that points at its timer. The timer points back at it, and each
  // updates the other when it moves or is destroyed.
  class BackLink {
   public:
    explicit BackLink(Timer& timer) : timer_(&timer) { timer.link_ = this; }
    BackLink(BackLink&& other) noexcept : timer_(std::exchange(other.timer_, nullptr)) {
      if (timer_ != nullptr) timer_->link_ = this;
    }
    ~BackLink() { detach(); }

    // False if it was detached already.
    bool detach() {
      if (timer_ == nullptr) return false;
      std::exchange(timer_, nullptr)->link_ = nullptr;
      return true;
    }

   private:
    friend class Timer;
    Timer* timer_;
  };

  template <typename F>
  struct Pending {
    F task;
    // Destroyed first: `task` may hold a reference to the timer's owner, and once that is dropped,
    // another thread may destroy the timer.
    BackLink link;

    void operator()() {
      if (link.detach()) task();
    }
  };

  void take_over(Timer& other) {
    loop_ = other.loop_;
    id_ = other.id_;
    link_ = std::exchange(other.link_, nullptr);
    if (link_ != nullptr) link_->timer_ = this;
  }

  Executor* loop_ = nullptr;
  TimerId id_ = 0;
  BackLink* link_ = nullptr;
};

}  // namespace barnabas
