// A DiskThread that takes no new task while its disk hangs.

#pragma once

#include <utility>
#include <vector>

#include "storage/testing/disk_thread.h"

namespace barnabas::simulation {

class HangingThread final : public Executor {
 public:
  HangingThread(Executor& loop, const storage::MemoryDisk& disk) : thread_(loop, disk) {}

  void set_hung(bool hung) {
    hung_ = hung;
    for (Task& task : std::exchange(held_, {})) post(std::move(task));
  }

  void post(Task task) override {
    hung_ ? held_.push_back(std::move(task)) : thread_.post(std::move(task));
  }
  TimerId at(Instant when, Task task) override { return thread_.at(when, std::move(task)); }
  void cancel(TimerId timer) override { thread_.cancel(timer); }
  const Clock& clock() const override { return thread_.clock(); }
  bool here() const override { return thread_.here(); }

 private:
  storage::DiskThread thread_;
  bool hung_ = false;
  std::vector<Task> held_;
};

}  // namespace barnabas::simulation
