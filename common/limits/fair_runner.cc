#include "common/limits/fair_runner.h"

#include <utility>

namespace barnabas {

void FairRunner::run(std::string user, Task task) {
  if (!loop_.here()) {
    return loop_.post(
        [weak = weak_from_this(), user = std::move(user), task = std::move(task)]() mutable {
          if (const auto self = weak.lock()) self->run(std::move(user), std::move(task));
        });
  }
  if (is_running_) return task();  // a part of the task that is running
  if (!is_paused_) return execute(std::move(task));
  std::deque<Task>& own = waiting_[user];
  if (own.empty()) turns_.push_back(std::move(user));
  own.push_back(std::move(task));
}

void FairRunner::execute(Task task) {
  const auto self = shared_from_this();  // the task may end its owner
  const Instant begun = loop_.now();
  is_running_ = true;
  std::exchange(task, {})();
  is_running_ = false;
  const Duration took = loop_.now() - begun;
  is_paused_ = took >= kLongTask || !turns_.empty();
  if (!is_paused_) return;
  const bool rests = took >= kLongTask && pace_ == Pace::kHalfOfTheLoop;
  loop_.after(rests ? took : Duration::zero(), [weak = weak_from_this()] {
    if (const auto alive = weak.lock()) alive->run_next();
  });
}

void FairRunner::run_next() {
  is_paused_ = false;
  if (turns_.empty()) return;
  const auto next = waiting_.find(turns_.front());
  turns_.pop_front();
  Task task = std::move(next->second.front());
  next->second.pop_front();
  if (next->second.empty()) {
    waiting_.erase(next);
  } else {
    turns_.push_back(next->first);
  }
  execute(std::move(task));
}

}  // namespace barnabas
