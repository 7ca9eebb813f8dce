// Tasks that wait until a counter, such as the image's index, reaches a value. On one loop only.

#pragma once

#include <map>
#include <utility>

#include "common/executor.h"
#include "common/ids.h"
#include "common/timer.h"

namespace barnabas::broker {

template <class Index>
class IndexWaiters {
 public:
  explicit IndexWaiters(Executor& loop) : loop_(loop) {}

  void add(Index applied, Index index, Duration deadline, Task then) {
    if (index <= applied) return then();
    const std::pair<Index, uint64_t> key{index, ++last_};
    Waiter& waiter = waiters_.emplace(key, Waiter{std::move(then), Timer(loop_)}).first->second;
    waiter.timer.after(deadline, [this, key] { run(waiters_.find(key)); });
  }

  void applied(Index index) {
    while (!waiters_.empty() && waiters_.begin()->first.first <= index) run(waiters_.begin());
  }

 private:
  struct Waiter {
    Task then;
    Timer timer;
  };
  using Waiters = std::map<std::pair<Index, uint64_t>, Waiter>;

  void run(typename Waiters::iterator at) {
    if (at == waiters_.end()) return;
    Waiter waiter = std::move(at->second);
    waiters_.erase(at);
    waiter.timer.cancel();
    waiter.then();
  }

  Executor& loop_;
  Waiters waiters_;
  uint64_t last_ = 0;
};

using AppliedWaiters = IndexWaiters<LogIndex>;

}  // namespace barnabas::broker
