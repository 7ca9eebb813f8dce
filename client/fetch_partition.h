// One Fetch request for one partition, which does not wait for new records.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <string>

#include "client/cluster_port.h"
#include "client/connection.h"

namespace barnabas::client {

// A broker returns the first batch whole, even if it is larger than the limit.
inline constexpr int32_t kSmallFetchBytes = 16 << 10;
inline constexpr int32_t kLargeFetchBytes = 512 << 10;

struct FetchedBatches {
  int code = 0;
  std::string batches;  // the last one may be cut off
};

absl::StatusOr<FetchedBatches> fetch_partition(Connection& leader, const TopicPartition& partition,
                                               int64_t offset, int32_t max_bytes,
                                               Deadline deadline);

}  // namespace barnabas::client
