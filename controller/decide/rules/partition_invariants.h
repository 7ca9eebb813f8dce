// The invariants of a partition, checked where a decision creates or changes one. A violation
// aborts the active controller before it proposes the record, so no other node applies it.
//
// metadata/apply.cc checks fewer of them, because it also replays the records of older releases.
// Rules that the simulator breaks with an injected bug are in testing/invariants.h only.

#pragma once

#include "controller/decide/rules/partition_change.h"
#include "metadata/image.h"

namespace barnabas::controller {

void check_new_partition(const metadata::TopicPartition& id,
                         const metadata::PartitionImage& partition);

// Accepts any change of a partition that was already inconsistent. An older release or a quorum
// recovery may have written it, and every controller would abort on it in turn.
void check_partition_change(const metadata::TopicPartition& id,
                            const metadata::PartitionImage& before,
                            const metadata::PartitionImage& after, const PartitionRules& rules,
                            const PartitionIntent& intent);

}  // namespace barnabas::controller
