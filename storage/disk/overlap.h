// Runs calls that wait for the disk on several threads at once. A device with a high latency
// usually serves many requests in parallel, and a file system commits concurrent syncs together.

#pragma once

#include <absl/functional/function_ref.h>
#include <pthread.h>

#include <cstddef>
#include <deque>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"

namespace barnabas::storage {

inline constexpr size_t kMaxOverlappedCalls = 64;

// The helper threads of one disk. Each starts when it is first needed, and stays. Thread-safe.
class OverlapPool {
 public:
  OverlapPool();
  ~OverlapPool();  // no run() may be in progress
  OverlapPool(const OverlapPool&) = delete;
  OverlapPool& operator=(const OverlapPool&) = delete;

  // Calls `call` once for each index below `count`, and returns when all calls have returned.
  // `latency` estimates one call and is asked again after each. Helpers take part only where they
  // save more time than they cost, so a fast disk uses the caller's thread alone. So does a nested
  // call on a helper. The caller never waits for a helper to become free.
  void run(size_t count, absl::FunctionRef<void(size_t)> call,
           absl::FunctionRef<Duration()> latency) EXCLUDES(mutex_);

 private:
  struct Job;

  void request_helpers(Job& job, size_t count) EXCLUDES(mutex_);
  bool start_thread() REQUIRES(mutex_);
  void help() EXCLUDES(mutex_);

  const int niceness_;  // of the thread that created the pool
  Mutex mutex_;
  CondVar requested_;
  CondVar finished_;
  std::deque<Job*> requests_ GUARDED_BY(mutex_);  // each is for one helper
  std::vector<pthread_t> threads_ GUARDED_BY(mutex_);
  size_t busy_ GUARDED_BY(mutex_) = 0;
  bool stopping_ GUARDED_BY(mutex_) = false;
};

}  // namespace barnabas::storage
