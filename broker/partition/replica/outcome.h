// Work that is collected under the partition lock and that PartitionShell runs after unlocking.

#pragma once

#include <memory>
#include <vector>

#include "broker/partition/core/partition_core.h"
#include "broker/partition/replica/parked_deletes.h"
#include "broker/partition/replica/parked_produces.h"
#include "broker/partition/replica/partition.h"
#include "broker/replication/follower.h"

namespace barnabas::partition {

struct Outcome {
  Effects effects;
  std::vector<Delivery> deliveries;
  std::vector<std::weak_ptr<Waiter>> wake;
  bool dirty = false;          // the log needs a flush
  bool start_due = false;      // a new log start offset needs a checkpoint
  bool follower_news = false;  // the fetcher or the reporter may have work
  bool became_active = false;  // the replica was quiet, and needs its ticks again
  std::vector<LoopTask> tasks;
  std::shared_ptr<replication::FollowerListener> news;  // the listener, if `follower_news` is set
  // A timer for the earliest deadline is to be set on this loop.
  Executor* timer_loop = nullptr;
  Instant timer_at;
};

}  // namespace barnabas::partition
