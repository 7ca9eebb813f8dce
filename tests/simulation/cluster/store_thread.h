// A simulated thread that waits for the object store. Its tasks run on `loop`, in order, each after
// a delay. A job and its completion are two tasks, so a crash or an election can come between them.

#pragma once

#include <deque>
#include <utility>

#include "common/executor.h"
#include "tests/simulation/cluster/object_store.h"

namespace barnabas::simulation {

class StoreThread final : public Executor {
 public:
  // `loop` must have stopped before this object is destroyed.
  StoreThread(Executor& loop, SharedObjects& objects) : loop_(loop), objects_(objects) {}

  void post(Task task) override {
    tasks_.push_back(std::move(task));
    if (tasks_.size() == 1) run_later();
  }
  TimerId at(Instant when, Task task) override { return loop_.at(when, std::move(task)); }
  void cancel(TimerId timer) override { loop_.cancel(timer); }
  const Clock& clock() const override { return loop_.clock(); }
  bool here() const override { return loop_.here(); }

 private:
  void run_later() {
    loop_.after(objects_.job_delay(), [this] {
      tasks_.front()();
      tasks_.pop_front();
      if (!tasks_.empty()) run_later();
    });
  }

  Executor& loop_;
  SharedObjects& objects_;
  std::deque<Task> tasks_;
};

}  // namespace barnabas::simulation
