// Tells a loop that one task keeps busy from a loop that waits for a disk: only the first uses CPU.

#pragma once

#include <atomic>
#include <ctime>
#include <memory>
#include <vector>

#include "common/executor.h"

namespace barnabas {

class BusyLoops {
 public:
  static constexpr Duration kLeastCpu = std::chrono::milliseconds(10);

  // Each must have a thread of its own.
  explicit BusyLoops(const std::vector<Executor*>& loops);

  // True if a loop has used kLeastCpu since the last call without getting to a new task.
  bool check();

 private:
  struct Watched {
    Executor* loop = nullptr;
    std::atomic<bool> is_asked{false};
    std::atomic<clockid_t> cpu_clock{CLOCK_MONOTONIC};  // its thread's, once it has responded
    Duration cpu{0};
  };

  std::vector<std::shared_ptr<Watched>> loops_;
};

}  // namespace barnabas
