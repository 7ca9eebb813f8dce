// Runs slow login checks on threads that share one queue. Client addresses take turns, so that a
// flood from one address delays the others by one check each. Thread-safe.

#pragma once

#include <absl/functional/any_invocable.h>

#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/executor.h"
#include "common/mutex.h"

namespace barnabas::sasl {

class CheckQueue {
 public:
  // Half of the default time for a login. Under overload, the threads would otherwise spend their
  // time on connections that have timed out.
  static constexpr Duration kMaxWait = std::chrono::seconds(5);

  // The threads must stop before this object is destroyed.
  CheckQueue(Executor& thread, size_t max_queued, std::vector<Executor*> more_threads = {})
      : threads_(std::move(more_threads)), max_queued_(max_queued) {
    threads_.push_back(&thread);
  }

  // Called once: on one of the threads with true, or on any thread with false if the queue had no
  // room or the check has waited for kMaxWait. A full queue drops the newest check of the address
  // that has the most.
  using Check = absl::AnyInvocable<void(bool run)>;
  void add(const std::string& address, Check check);

 private:
  void run_next();

  std::vector<Executor*> threads_;  // never changes
  const size_t max_queued_;
  Mutex mutex_;
  size_t next_thread_ GUARDED_BY(mutex_) = 0;
  std::map<std::string, std::deque<Check>> by_address_ GUARDED_BY(mutex_);  // none is empty
  std::string last_served_ GUARDED_BY(mutex_);
  size_t queued_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::sasl
