// Reports log ends to the active controller, in heartbeats, when an election waits for them (S30).
// Used on the metadata loop.

#pragma once

#include <absl/container/btree_set.h>

#include "broker/partition/partitions.h"
#include "metadata/image.h"

namespace barnabas::proto {
class Heartbeat;
}

namespace barnabas::broker {

class LogReporter {
 public:
  static constexpr int kLogsPerHeartbeat = 10'000;  // about 500 KB

  explicit LogReporter(BrokerId self) : self_(self) {}

  // Call it after the replicas have applied the image, and when replicas have been created.
  void image_changed(const metadata::Image& image, const metadata::Delta& delta);
  // Call it when the session has a new stream: the controller may lack the earlier reports.
  void restart() { rescan_ = true; }
  bool has_reports() const { return !unreported_.empty(); }
  void add_to(proto::Heartbeat& heartbeat, const metadata::Image& image,
              const partition::Partitions& partitions);

 private:
  bool is_awaited(const metadata::PartitionImage* state) const;
  void scan(const metadata::Image& image);

  const BrokerId self_;
  absl::btree_set<metadata::TopicPartition> unreported_;
  bool started_ = false;  // the replicas have applied an image
  bool rescan_ = true;
};

}  // namespace barnabas::broker
