#include "common/net/login_queue.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

namespace barnabas {

LoginQueue::LoginQueue(size_t max_active, size_t max_waiting)
    : max_active_(max_active), max_waiting_(max_waiting) {
  CHECK_GT(max_active_, 0U);
}

uint64_t LoginQueue::add(Instant now, Notify notify) {
  waiting_.emplace(++last_id_, Login{std::move(notify)});
  advance(now);
  if (!waiting_.empty()) ++waits_;
  return last_id_;
}

void LoginQueue::remove(uint64_t id, bool logged_in, Instant now) {
  if (active_.erase(id) + waiting_.erase(id) == 0) return;
  if (logged_in) {
    if (failures_ > 0) --failures_;
    last_login_ = now;
  } else if (!waiting_.empty()) {
    count_failure(now);
  }
  advance(now);
}

void LoginQueue::advance(Instant now) {
  while (!waiting_.empty()) {
    if (active_.size() == max_active_) {
      const Instant since = active_.begin()->second.activated;
      const bool is_overdue =
          now >= std::min(std::max(since, last_login_) + kGrace, since + kMaxGrace);
      if (!is_overdue && waiting_.size() <= max_waiting_ && !is_flooded(now)) return;
      close_oldest(now);
    }
    Login& next = active_.insert(waiting_.extract(waiting_.begin())).position->second;
    CHECK_LE(active_.size(), max_active_);
    next.activated = now;
    next.notify(Event::kActive);
  }
}

void LoginQueue::close_oldest(Instant now) {
  CHECK(!active_.empty());
  active_.extract(active_.begin()).mapped().notify(Event::kClosed);
  ++closed_;
  count_failure(now);
}

bool LoginQueue::is_flooded(Instant now) const {
  return failures_ >= max_active_ && now < last_failure_ + kGrace;
}

// The count has a ceiling, so that logins can end a long flood.
void LoginQueue::count_failure(Instant now) {
  if (now >= last_failure_ + kGrace) failures_ = 0;
  failures_ = std::min(failures_ + 1, 2 * max_active_);
  last_failure_ = now;
}

}  // namespace barnabas
