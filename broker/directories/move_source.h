// The one operation that a move between log directories needs from an open replica.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>

#include "broker/directories/log_copy.h"
#include "broker/partition/replica/partition.h"

namespace barnabas::directories {

// Lets `reader` plan a round over the replica's segments, and returns their uncopied bytes. Fails
// for a replica that is out of service or damaged.
absl::StatusOr<uint64_t> begin_copy_round(partition::Partition& replica, LogCopyReader& reader);

}  // namespace barnabas::directories
