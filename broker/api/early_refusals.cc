#include "broker/api/early_refusals.h"

#include <glog/logging.h>

#include "common/topic_names.h"

namespace barnabas::api {

using partition::RefusedBatch;
using partition::RefusedSequences;

void EarlyRefusals::add(std::string_view topic, int32_t partition, const RefusedBatch& batch) {
  CHECK(batch.error != kafka::ErrorCode::kNone);
  drop_if_expired(batch.when);
  if (topic.size() > kMaxTopicNameLength || batches_.size() >= kMaxBatches) return;
  batches_.emplace(std::pair(std::string(topic), partition), batch);
  newest_ = batch.when;
}

std::vector<RefusedBatch> EarlyRefusals::take(std::string_view topic, int32_t partition,
                                              Instant now) {
  drop_if_expired(now);
  std::vector<RefusedBatch> taken;
  const auto [first, end] = batches_.equal_range({std::string(topic), partition});
  for (auto entry = first; entry != end; ++entry) {
    if (now - entry->second.when < RefusedSequences::kLongest) taken.push_back(entry->second);
  }
  batches_.erase(first, end);
  return taken;
}

void EarlyRefusals::drop_if_expired(Instant now) {
  if (now - newest_ >= RefusedSequences::kLongest) batches_.clear();
}

}  // namespace barnabas::api
