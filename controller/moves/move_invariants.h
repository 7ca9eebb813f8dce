// The invariants of the decisions that the Mover makes by itself. They check the planners' results
// against the image. The ledger checks those of each partition (decide/rules).

#pragma once

#include <absl/container/btree_set.h>

#include <cstdint>

#include "metadata/image.h"
#include "proto/metadata.pb.h"

namespace barnabas::controller {

// Says what is wrong with `decision`, which was made on `image`; nullptr: nothing. `moves` and
// `max_per_broker` are as in decide_move_starts().
const char* move_violation(const metadata::Image& image, const proto::Decision& decision,
                           const absl::btree_set<metadata::TopicPartition>& moves,
                           int64_t max_per_broker);

}  // namespace barnabas::controller
