// The I/O loop of each of a coordinator's shards. Thread-safe.
//
// The partition's number cannot select the loop: with 8 brokers a broker leads every eighth
// partition, and with 8 loops all of those would share one. So a partition gets a loop when this
// broker first leads it, and the partitions of each preferred leader are spread evenly. This
// broker's own are then even both during a failover and after it.
//
// A partition keeps its loop until the process ends. Two shards of one partition therefore never
// run at the same time, and its commands keep their order.

#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "common/ids.h"
#include "common/mutex.h"
#include "common/random.h"
#include "common/thread_spread.h"

namespace barnabas::coordinator {

class ShardPlacement {
 public:
  ShardPlacement(size_t loops, std::unique_ptr<Random> random)
      : loops_(loops), random_(std::move(random)), spread_(loops) {}

  // Does nothing if the partition has a loop.
  void place(int32_t partition, BrokerId preferred_leader) {
    MutexLock lock(mutex_);
    if (loop_of_.contains(partition)) return;
    // Ties are broken at random, so that the three coordinators do not all begin on one loop, and
    // the partitions that a reassignment leaves here follow no pattern.
    loop_of_[partition] = spread_.place(preferred_leader.value(), random_->below(loops_));
  }

  // A partition that has not been placed has no shard, which any loop can report.
  size_t loop_of(int32_t partition) const {
    MutexLock lock(mutex_);
    const auto found = loop_of_.find(partition);
    return found == loop_of_.end() ? 0 : found->second;
  }

 private:
  const size_t loops_;
  mutable Mutex mutex_;
  const std::unique_ptr<Random> random_ PT_GUARDED_BY(mutex_);
  ThreadSpread spread_ GUARDED_BY(mutex_);
  absl::flat_hash_map<int32_t, size_t> loop_of_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::coordinator
