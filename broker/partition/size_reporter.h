// Reports changed log sizes to the active controller in heartbeats. The controller uses them to
// plan moves and show their progress. Used on the metadata loop.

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
  // Upkeep measures this many per second, and heartbeats are more frequent, so a backlog drains.
  static constexpr int kSizesPerHeartbeat = 5000;

  explicit SizeReporter(int directories = 1) : unmeasured_(directories) {}

  int64_t size(const metadata::TopicPartition& id) const;
  // `bytes` is 0 for a replica that is gone.
  void set_size(const metadata::TopicPartition& id, int64_t bytes);
  // Every replica of one log directory has been measured. Call once for each directory.
  void measured_all() { --unmeasured_; }

  // The session has a new stream, so the controller may know nothing.
  void restart();
  void add_to(proto::Heartbeat& heartbeat);

 private:
  absl::flat_hash_map<metadata::TopicPartition, int64_t> sizes_;  // without empty replicas
  absl::btree_set<metadata::TopicPartition> unreported_;
  bool first_ = true;
  int unmeasured_;  // log directories
  bool said_complete_ = false;
};

}  // namespace barnabas::partition
