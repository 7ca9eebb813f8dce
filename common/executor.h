// The executor interface: a single-threaded loop of tasks and timers, and the only way to pass work
// between threads. The daemons use event loops (common/net/event_loop.h). The simulator uses one
// executor per node, on one virtual clock (common/sim/).

#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>

#include "common/clock.h"

namespace barnabas {

using Task = absl::AnyInvocable<void()>;
using TimerId = uint64_t;  // 0 means no timer

class Executor {
 public:
  virtual ~Executor() = default;

  // Runs `task` on this loop, after everything posted to it earlier by the same thread. Never
  // runs it from inside post(). Thread-safe. After the loop has stopped, tasks are dropped unrun.
  virtual void post(Task task) = 0;

  // Runs `task` once, at or after `when`. Call this and cancel() only on the loop's thread, or
  // before the loop runs. A cancelled task never runs. Cancelling 0, or a task that has run, does
  // nothing.
  virtual TimerId at(Instant when, Task task) = 0;
  virtual void cancel(TimerId timer) = 0;

  virtual const Clock& clock() const = 0;
  // True on this loop's own thread.
  virtual bool here() const = 0;

  Instant now() const { return clock().now(); }
  TimerId after(Duration delay, Task task) { return at(now() + delay, std::move(task)); }
};

}  // namespace barnabas
