#include "broker/server/log_reporter.h"

#include <memory>
#include <utility>

#include "common/probe.h"
#include "proto/session.pb.h"

namespace barnabas::broker {

bool LogReporter::is_awaited(const metadata::PartitionImage* state) const {
  return state != nullptr && state->leader == kNoBroker && state->is_unconfirmed(self_);
}

void LogReporter::scan(const metadata::Image& image) {
  rescan_ = false;
  image.for_each_partition_of(
      self_, [this](const metadata::TopicPartition& id, const metadata::PartitionImage& state) {
        if (is_awaited(&state)) unreported_.insert(id);
      });
}

void LogReporter::image_changed(const metadata::Image& image, const metadata::Delta& delta) {
  if (!std::exchange(started_, true) || delta.whole) return scan(image);
  for (const metadata::TopicPartition& id : delta.partitions) {
    if (is_awaited(image.partition(id))) unreported_.insert(id);
  }
}

void LogReporter::add_to(proto::Heartbeat& heartbeat, const metadata::Image& image,
                         const partition::Partitions& partitions) {
  INJECTED_BUG("broker: reports its logs to one controller only", if (started_) rescan_ = false);
  if (started_ && rescan_) scan(image);
  auto next = unreported_.begin();
  for (; next != unreported_.end() && heartbeat.logs_size() < kLogsPerHeartbeat; ++next) {
    const metadata::PartitionImage* state = image.partition(*next);
    const std::shared_ptr<partition::Partition> replica = partitions.find(*next);
    // A missing replica is offline, or is being created and is reported then.
    if (!is_awaited(state) || replica == nullptr) continue;
    const partition::PartitionView view = replica->view();
    if (!view.trouble.empty()) continue;
    proto::LogReport& log = *heartbeat.add_logs();
    log.set_topic_id(next->topic.bytes());
    log.set_index(next->index.value());
    log.set_leader_epoch(view.leader_epoch.value());
    log.set_start(view.local_start.value());
    log.set_end(view.log_end.value());
    log.set_last_epoch(view.last_epoch.value());
    log.set_intact_end(view.intact_end.value());
    log.set_intact_epoch(view.intact_epoch.value());
  }
  unreported_.erase(unreported_.begin(), next);
}

}  // namespace barnabas::broker
