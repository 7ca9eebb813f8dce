// Fetch requests that wait for records of one partition. Consumers wait for the high watermark, and
// followers for the log end. A waiter is woken once and then dropped.
//
// Not thread-safe: the caller holds the partition lock.

#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "broker/partition/replica/outcome.h"
#include "broker/partition/replica/partition.h"

namespace barnabas::partition {

class FetchWaiters {
 public:
  void add(const std::weak_ptr<Waiter>& waiter, bool replica) {
    List& waiters = replica ? replicas_ : consumers_;
    // Requests that ended without a wake leave expired pointers. Sweep them before the list grows.
    if (waiters.size() == waiters.capacity()) {
      std::erase_if(waiters, [](const std::weak_ptr<Waiter>& dead) { return dead.expired(); });
    }
    waiters.push_back(waiter);
  }

  void wake_consumers(Outcome& outcome) { wake(consumers_, outcome); }
  void wake_replicas(Outcome& outcome) { wake(replicas_, outcome); }
  void wake_all(Outcome& outcome) {
    wake_consumers(outcome);
    wake_replicas(outcome);
  }

 private:
  using List = std::vector<std::weak_ptr<Waiter>>;

  static void wake(List& waiters, Outcome& outcome) {
    for (std::weak_ptr<Waiter>& waiter : waiters) outcome.wake.push_back(std::move(waiter));
    waiters.clear();
  }

  List consumers_;
  List replicas_;
};

}  // namespace barnabas::partition
