// Tells the active controller, in heartbeats, the log sizes that have changed. It plans moves and
// shows their progress with them. Used on the metadata loop.

#pragma once

#include <absl/container/btree_set.h>
#include <absl/container/flat_hash_map.h>

#include <cstdint>

#include "metadata/image.h"

namespace barnabas::proto {
class Heartbeat;
}

namespace barnabas::partition {

class SizeReporter {
 public:
  // As many as upkeep measures in a second, and heartbeats are more frequent: a backlog drains.
  static constexpr int kSizesPerHeartbeat = 5000;

  int64_t size(const metadata::TopicPartition& id) const;
  // 0 also for a replica that is gone.
  void set_size(const metadata::TopicPartition& id, int64_t bytes);
  // Every replica has been measured at least once.
  void measured_all() { measured_all_ = true; }

  // The session has a new stream, so the controller may know nothing.
  void restart();
  void add_to(proto::Heartbeat& heartbeat);

 private:
  absl::flat_hash_map<metadata::TopicPartition, int64_t> sizes_;  // without empty replicas
  absl::btree_set<metadata::TopicPartition> unreported_;
  bool first_ = true;
  bool measured_all_ = false;
  bool said_complete_ = false;
};

}  // namespace barnabas::partition
