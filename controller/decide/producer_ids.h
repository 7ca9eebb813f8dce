// Allocates a block of producer ids for a broker to hand out. No id is allocated twice (I30).

#pragma once

#include "common/random.h"
#include "controller/decide/rules/decided.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

Decided<proto::AllocateProducerIdsAnswer> decide_producer_ids(
    const metadata::Image& image, BrokerId broker, const proto::AllocateProducerIds& command,
    const Limits& limits, Random& random);

}  // namespace barnabas::controller
