// Ties tasks and callbacks to the lifetime of the object that they use.

#pragma once

#include <memory>
#include <utility>

#include "common/executor.h"

namespace barnabas {

// A member of that object. Tasks that pass through the scope do nothing once it is closed or
// destroyed, so they may capture `this`.
//
// The scope does not keep its owner alive. Close or destroy it on the loop's thread, or while the
// loop does not run. Unlike a Timer, it never cancels: the loop holds a task until it is due.
class TaskScope {
 public:
  explicit TaskScope(Executor& loop) : loop_(loop) {}
  TaskScope(const TaskScope&) = delete;
  TaskScope& operator=(const TaskScope&) = delete;

  // Wraps a callback that is called on the loop's thread.
  template <typename F>
  [[nodiscard]] auto guard(F callback) const {
    return [open = token(), callback = std::move(callback)](auto&&... args) mutable {
      if (!open.expired()) callback(std::forward<decltype(args)>(args)...);
    };
  }

  // Wraps a callback that is called on any thread. Each call posts a copy of it, with the
  // arguments, to the loop, which must still exist.
  template <typename F>
  [[nodiscard]] auto on_loop(F callback) const {
    return [&loop = loop_, guarded = guard(std::move(callback))](auto... args) {
      loop.post([guarded = guarded, ... args = std::move(args)]() mutable {
        guarded(std::move(args)...);
      });
    };
  }

  // As in Executor, and from the same threads.
  template <typename F>
  void post(F task) const {
    loop_.post(guard(std::move(task)));
  }
  template <typename F>
  void after(Duration delay, F task) const {
    loop_.after(delay, guard(std::move(task)));
  }

  // Expires with the scope. For a callback that has work to do even after that.
  std::weak_ptr<const void> token() const { return open_; }

  // Also drops the tasks that are added later.
  void close() { open_.reset(); }
  bool closed() const { return open_ == nullptr; }

 private:
  Executor& loop_;
  std::shared_ptr<const void> open_ = std::make_shared<char>();
};

}  // namespace barnabas
