// Validates a produced batch and rewrites it if the topic demands that. This is the expensive part
// of a produce request, so it runs without the partition lock.

#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/partition/replica/partition.h"
#include "kafka/records/batch.h"

namespace barnabas::partition {

// A validated batch in its stored form, except for its base offset and leader epoch.
struct CheckedBatch {
  CheckedBatch() = default;
  // `bytes` may point into `rewritten`.
  CheckedBatch(const CheckedBatch&) = delete;
  CheckedBatch& operator=(const CheckedBatch&) = delete;

  kafka::BatchView batch() const { return *kafka::BatchView::parse(bytes); }

  std::string rewritten;   // empty: the batch is stored as sent
  std::string_view bytes;  // exactly one batch
  bool log_append_time = false;
};

// Returns an error response, or fills `checked`, which may then point into `records`. If
// `allowance` is exceeded, returns an empty response that the caller must ignore.
std::optional<ProduceResult> validate_produce(std::string_view records,
                                              const metadata::TopicSettings& settings, WallTime now,
                                              CheckedBatch& checked,
                                              WorkAllowance* allowance = nullptr,
                                              kafka::RecordCheck* check = nullptr);

}  // namespace barnabas::partition
