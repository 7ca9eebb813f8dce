#include "security/sasl/check_queue.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/refusals.h"

namespace barnabas::sasl {

void CheckQueue::add(const std::string& address, Check check) {
  check = [&clock = threads_.back()->clock(), due = threads_.back()->now() + kMaxWait, address,
           inner = std::move(check)](bool run) mutable {
    run = run && clock.now() < due;
    if (!run) note_refusal(SharedLimit::kPasswordChecks, address);
    inner(run);
  };
  Check dropped;
  {
    MutexLock lock(mutex_);
    by_address_[address].push_back(std::move(check));
    if (queued_ < max_queued_) {
      ++queued_;
      return threads_[next_thread_++ % threads_.size()]->post([this] { run_next(); });
    }
    const auto longest = std::max_element(
        by_address_.begin(), by_address_.end(),
        [](const auto& a, const auto& b) { return a.second.size() < b.second.size(); });
    dropped = std::move(longest->second.back());
    longest->second.pop_back();
    if (longest->second.empty()) by_address_.erase(longest);
  }
  dropped(false);
}

void CheckQueue::run_next() {
  Check check;
  {
    MutexLock lock(mutex_);
    CHECK(!by_address_.empty()) << "one task is posted for each queued check";
    auto next = by_address_.upper_bound(last_served_);
    if (next == by_address_.end()) next = by_address_.begin();
    last_served_ = next->first;
    check = std::move(next->second.front());
    next->second.pop_front();
    if (next->second.empty()) by_address_.erase(next);
    --queued_;
  }
  check(true);
}

}  // namespace barnabas::sasl
