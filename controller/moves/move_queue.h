// Decides which queued moves start, and which moves continuous balancing queues.

#pragma once

#include <absl/container/btree_set.h>

#include <cstdint>

#include "controller/brokers/storage_usage.h"
#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

// Starts the queued moves whose new brokers are running, have room, and copy fewer than
// `max_per_broker` replicas. Cancels those with a new broker that is leaving or has left.
// Partitions in `moves` that have no move are ignored.
proto::Decision decide_move_starts(const metadata::Image& image, const StorageUsage& usage,
                                   const absl::btree_set<metadata::TopicPartition>& moves,
                                   int64_t max_per_broker, const Limits& limits);

// Queues a balance plan. Empty while a broker is down, drained or leaving, or a move is in
// progress: a plan for such a moment would soon have to be undone.
proto::Decision decide_continuous_balance(const metadata::Image& image, const StorageUsage& usage,
                                          int64_t throttle, const Limits& limits);

}  // namespace barnabas::controller
