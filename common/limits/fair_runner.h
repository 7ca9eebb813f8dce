// Runs the work of many users on one loop, so that one user's backlog delays another user by one
// task at most. While tasks are short, each runs at once. After a long one, users take turns.

#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "common/executor.h"

namespace barnabas {

// A shared_ptr must own it. Tasks that wait are dropped with it.
class FairRunner : public std::enable_shared_from_this<FairRunner> {
 public:
  static constexpr Duration kLongTask = std::chrono::milliseconds(2);

  enum class Pace : uint8_t {
    kAllOfTheLoop,
    kHalfOfTheLoop,  // after a long task, the loop is left to other work for as long
  };

  FairRunner(Executor& loop, Pace pace) : loop_(loop), pace_(pace) {}

  // Thread-safe. On the loop, `task` may run inside this call. A user's tasks keep their order.
  void run(std::string user, Task task);
  Executor& loop() const { return loop_; }

 private:
  void execute(Task task);
  void run_next();

  Executor& loop_;
  const Pace pace_;
  bool is_running_ = false;
  bool is_paused_ = false;  // a timer calls run_next()
  std::map<std::string, std::deque<Task>> waiting_;
  std::deque<std::string> turns_;  // the keys of waiting_
};

}  // namespace barnabas
