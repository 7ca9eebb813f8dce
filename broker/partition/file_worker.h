// Runs jobs that wait for the disk on a thread of their own, in order, and reports back to a loop
// that must not wait. All functions are called on that loop.

#pragma once

#include <absl/functional/any_invocable.h>

#include <atomic>
#include <memory>

#include "common/executor.h"
#include "common/mutex.h"
#include "common/task_scope.h"

namespace barnabas::partition {

class FileWorker {
 public:
  // Runs on the worker's thread, and returns the task that continues on the loop.
  using Job = absl::AnyInvocable<Task()>;

  // Without a `thread`, run() does the job itself and still posts the continuation.
  FileWorker(Executor* thread, Executor& loop) : thread_(thread), loop_(loop) {}
  ~FileWorker() { stop(); }
  FileWorker(const FileWorker&) = delete;
  FileWorker& operator=(const FileWorker&) = delete;

  void run(Job job);
  // Waits for the running job. No other job or continuation runs afterwards.
  void stop();
  // The same without the wait, for a disk that may hang.
  void abandon();
  // The time since the current job began; zero when idle.
  Duration busy_for() const { return jobs_ == 0 ? Duration::zero() : loop_.now() - began_; }

 private:
  struct Gate {
    Mutex mutex;  // held during a job
    std::atomic<bool> closed = false;
  };

  Executor* const thread_;
  Executor& loop_;
  const std::shared_ptr<Gate> gate_ = std::make_shared<Gate>();
  TaskScope tasks_{loop_};
  size_t jobs_ = 0;
  Instant began_;
};

}  // namespace barnabas::partition
