// A simulated thread that waits for a MemoryDisk. Its tasks run on `loop`, in order. After each it
// pauses for as long as the task's disk calls take, while `loop` goes on with other work.

#pragma once

#include <deque>
#include <utility>

#include "common/executor.h"
#include "storage/testing/memory_disk.h"

namespace barnabas::storage {

class DiskThread final : public Executor {
 public:
  // `loop` must have stopped before this object is destroyed.
  DiskThread(Executor& loop, const MemoryDisk& disk) : loop_(loop), disk_(disk) {}

  void post(Task task) override {
    tasks_.push_back(std::move(task));
    if (!std::exchange(busy_, true)) loop_.post([this] { run_next(); });
  }
  TimerId at(Instant when, Task task) override { return loop_.at(when, std::move(task)); }
  void cancel(TimerId timer) override { loop_.cancel(timer); }
  const Clock& clock() const override { return loop_.clock(); }
  bool here() const override { return loop_.here(); }

  // The part of MemoryDisk::waited() that this thread has waited.
  Duration waited() const { return waited_; }

 private:
  void run_next() {
    while (!tasks_.empty()) {
      Task task = std::move(tasks_.front());
      tasks_.pop_front();
      const Duration before = disk_.waited();
      task();
      const Duration took = disk_.waited() - before;
      if (took == Duration::zero()) continue;
      waited_ += took;
      loop_.after(took, [this] { run_next(); });
      return;
    }
    busy_ = false;
  }

  Executor& loop_;
  const MemoryDisk& disk_;
  std::deque<Task> tasks_;
  bool busy_ = false;
  Duration waited_{0};
};

}  // namespace barnabas::storage
