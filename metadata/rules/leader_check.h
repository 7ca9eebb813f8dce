// Responds to a broker that has no session and asks whether it still leads. Standbys and other
// brokers use the same code, each with its own image.
//
// Only a committed decision ends a leadership (S107). A partition that has no leader, and counts on
// the broker as an ISR or ELR member, is not reported: no other replica has taken writes.

#pragma once

#include "metadata/image.h"
#include "proto/metadata.pb.h"

namespace barnabas::metadata {

// Named limit: of the partitions in one check. Far above the partitions that a broker can lead.
inline constexpr int kMaxCheckedPartitions = 200'000;

// Has no news unless `image` continues the history that the broker has seen.
proto::LeaderCheckAnswer answer_leader_check(const Image& image, const proto::LeaderCheck& check);

}  // namespace barnabas::metadata
