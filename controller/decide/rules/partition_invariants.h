// The invariants of a partition, checked where a decision creates or changes one. A record that
// breaks one gets kRefusedEpoch, and the ledger then refuses its whole decision. Leaving out only
// that record can be unsafe: a broker could register while its untrusted replica stays in the ISR.
// Fencing and ISR changes do leave it out (PartitionSweep::repair(), alter_partition.cc).
//
// metadata/apply.cc checks fewer of them, because it also replays the records of older releases.

#pragma once

#include "controller/decide/rules/partition_change.h"
#include "metadata/image.h"

namespace barnabas::controller {

inline constexpr PartitionEpoch kRefusedEpoch{-1};

// Each reports the broken invariant (common/invariant.h) before it returns false.
[[nodiscard]] bool check_new_partition(const metadata::TopicPartition& id,
                                       const metadata::PartitionImage& partition);

// Accepts any change of a partition that was already inconsistent. An older release or a quorum
// recovery may have written it, and it could otherwise never be repaired.
[[nodiscard]] bool check_partition_change(const metadata::TopicPartition& id,
                                          const metadata::PartitionImage& before,
                                          const metadata::PartitionImage& after,
                                          const PartitionRules& rules,
                                          const PartitionIntent& intent);

// For each decision, whatever made it. False if a record has kRefusedEpoch, does not follow the
// partition's current state, or makes a sound partition inconsistent.
[[nodiscard]] bool check_decision(const metadata::Image& image, const proto::Decision& decision);

}  // namespace barnabas::controller
