// Adds partitions at the end of a topic. As in Kafka, existing records are not moved, so a key may
// map to another partition afterwards.

#pragma once

#include "common/random.h"
#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

// Each topic of the request succeeds or fails independently. The caller sets `answer.index`.
Decided<proto::CreatePartitionsAnswer> decide_create_partitions(
    const metadata::Image& image, const proto::CreatePartitionsRequest& command, Random& random,
    const Limits& limits, bool by_mirror = false);

}  // namespace barnabas::controller
