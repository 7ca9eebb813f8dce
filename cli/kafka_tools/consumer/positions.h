// The next offset of each assigned partition: from the group, from auto.offset.reset or by a seek.

#pragma once

#include "cli/kafka_tools/consumer/consumer_metadata.h"
#include "cli/kafka_tools/framework/problems.h"

namespace barnabas::cli::kafka_tools {

struct FetchPosition {
  enum class Source { kCommitted, kResetPolicy, kTimestamp, kKnown };

  Source source = Source::kCommitted;
  int64_t offset = -1;  // with kTimestamp: a time, kAtStart or kAtEnd
  int32_t epoch = -1;   // the leader epoch of the last batch that was read
  Uuid topic_id = {};
  int32_t read_replica = -1;  // -1: the leader
  client::Deadline retry_at = {};

  bool known() const { return source == Source::kKnown; }
};
using FetchPositions = std::map<TopicPartition, FetchPosition>;

// Makes one attempt to find each offset that is not known.
Result<void> resolve_positions(const ConsumerOptions& options, ConsumerNetwork& network,
                               ConsumerMetadata& metadata, FetchPositions& positions);

}  // namespace barnabas::cli::kafka_tools
