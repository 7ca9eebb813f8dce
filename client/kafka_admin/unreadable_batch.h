// Finds out why a consumer makes no progress in a partition.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "client/kafka_admin/wire_cluster.h"

namespace barnabas::client {

struct UnreadableBatch {
  TopicPartition partition;
  int64_t first_offset = 0;
  int64_t last_offset = 0;
  std::string reason;
};

// The first batch in `batches` that reaches `offset` and cannot be decoded, unless a readable
// record at or after `offset` comes before it.
std::optional<UnreadableBatch> first_unreadable(std::string_view batches, int64_t offset);
// The same for the batches that the leader returns. `offset` may be kAtStart. Nothing if the fetch
// fails.
std::optional<UnreadableBatch> find_unreadable(WireCluster& cluster,
                                               const TopicPartition& partition, int64_t offset);

}  // namespace barnabas::client
