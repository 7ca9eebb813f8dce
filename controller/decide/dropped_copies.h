// A broker reports the copies of deleted topics that it no longer has, mostly because its disk ran
// low. They leave the ISR and ELR, so that an undelete does not count on them (S70).

#pragma once

#include "controller/decide/rules/decided.h"
#include "controller/decide/rules/incarnation.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

// Purges a topic of which nothing is left.
proto::Decision decide_dropped_copies(
    const metadata::Image& image, Incarnation who,
    const google::protobuf::RepeatedPtrField<proto::OfflineReplica>& copies, const Limits& limits);

}  // namespace barnabas::controller
