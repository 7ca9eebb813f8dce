// Runs slow login checks on one thread. Client addresses take turns, so that a flood from one
// address delays the others by one check each. Thread-safe.

#pragma once

#include <absl/functional/any_invocable.h>

#include <deque>
#include <map>
#include <string>

#include "common/executor.h"
#include "common/mutex.h"

namespace barnabas::sasl {

class CheckQueue {
 public:
  // Half of the default time for a login. Under overload, the thread would otherwise spend its time
  // on connections that have timed out.
  static constexpr Duration kMaxWait = std::chrono::seconds(5);

  // `thread` must stop before this object is destroyed.
  CheckQueue(Executor& thread, size_t max_queued) : thread_(thread), max_queued_(max_queued) {}

  // Called once: on the thread with true, or on any thread with false if the queue had no room or
  // the check has waited for kMaxWait. A full queue drops the newest check of the address that has
  // the most.
  using Check = absl::AnyInvocable<void(bool run)>;
  void add(const std::string& address, Check check);

 private:
  void run_next();

  Executor& thread_;
  const size_t max_queued_;
  Mutex mutex_;
  std::map<std::string, std::deque<Check>> by_address_ GUARDED_BY(mutex_);  // none is empty
  std::string last_served_ GUARDED_BY(mutex_);
  size_t queued_ GUARDED_BY(mutex_) = 0;
};

}  // namespace barnabas::sasl
