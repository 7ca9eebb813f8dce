#include "broker/partition/size_reporter.h"

#include <utility>

#include "proto/session.pb.h"

namespace barnabas::partition {

int64_t SizeReporter::size(const metadata::TopicPartition& id) const {
  const auto found = sizes_.find(id);
  return found == sizes_.end() ? 0 : found->second;
}

void SizeReporter::set_size(const metadata::TopicPartition& id, int64_t bytes) {
  if (size(id) == bytes) return;
  if (bytes == 0) {
    sizes_.erase(id);
  } else {
    sizes_[id] = bytes;
  }
  if (!first_) unreported_.insert(id);
}

void SizeReporter::restart() {
  first_ = true;
  said_complete_ = false;
  unreported_.clear();
}

void SizeReporter::add_to(proto::Heartbeat& heartbeat) {
  if (std::exchange(first_, false)) {
    heartbeat.mutable_sizes()->set_first(true);
    for (const auto& [id, bytes] : sizes_) unreported_.insert(id);
  }
  proto::TopicSizes* topic = nullptr;
  auto next = unreported_.begin();
  for (int count = 0; count < kSizesPerHeartbeat && next != unreported_.end(); ++count, ++next) {
    if (topic == nullptr || topic->topic_id() != next->topic.view()) {
      topic = heartbeat.mutable_sizes()->add_topics();
      topic->set_topic_id(next->topic.bytes());
    }
    topic->add_partitions(next->index.value());
    topic->add_bytes(size(*next));
  }
  unreported_.erase(unreported_.begin(), next);
  if (unmeasured_ <= 0 && unreported_.empty() && !std::exchange(said_complete_, true)) {
    heartbeat.mutable_sizes()->set_complete(true);
  }
}

}  // namespace barnabas::partition
