// Makes blocking calls on a thread of its own, so that their caller can stop waiting. A system call
// on a hung device cannot be interrupted, and never returns to the thread that made it.

#pragma once

#include <absl/functional/function_ref.h>

#include <memory>
#include <thread>

#include "common/clock.h"
#include "common/executor.h"

namespace barnabas {

// One caller at a time, except for post(). The thread has the priority of its creator.
class CallThread {
 public:
  static constexpr Duration kSlice = std::chrono::milliseconds(50);

  CallThread();
  // Does not wait for a call that may hang.
  ~CallThread();
  CallThread(const CallThread&) = delete;
  CallThread& operator=(const CallThread&) = delete;

  // Runs `call` and waits. `keep_waiting` is asked after each kSlice. Counting slices, unlike
  // reading a clock, excuses a pause of the whole process.
  // False: the wait has ended first. So `call` must own everything that it uses.
  [[nodiscard]] bool run(Task call, absl::FunctionRef<bool()> keep_waiting);
  // Runs `call` without waiting.
  void post(Task call);
  // Whether a call has not returned yet.
  bool is_busy() const;

 private:
  struct Queue;

  const std::shared_ptr<Queue> queue_;
  std::thread thread_;
};

}  // namespace barnabas
