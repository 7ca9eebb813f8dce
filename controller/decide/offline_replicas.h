// Handles offline replicas of a running broker: damaged, or fenced by a broken invariant (S13).
// They leave the ISR and ELR and stop leading. An unclean election follows only if the topic allows
// it or the replica was itself just elected uncleanly. The only replica of a partition keeps its
// place: no other broker could serve it, and its broker may bring it back. A broker that is about
// to do that gets a new leader epoch (S108).

#pragma once

#include "controller/decide/rules/decided.h"
#include "controller/decide/rules/incarnation.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

// Empty if the image already reflects the report. Brokers repeat the report in every heartbeat, so
// the next decision handles replicas that do not fit in this one.
proto::Decision decide_offline_replicas(
    const metadata::Image& image, Incarnation who,
    const google::protobuf::RepeatedPtrField<proto::OfflineReplica>& replicas,
    const Limits& limits);

}  // namespace barnabas::controller
