// Makes mirrored topics writable. Each topic changes in one decision, which also ends its leader
// epochs, so a crash leaves it either mirrored or promoted.
#pragma once

#include "controller/mirrors/records.h"
#include "controller/mirrors/reports.h"

namespace barnabas::controller {

// The first request commits `next`, its own index, as the mirror's promotion. Brokers then check
// the source, and a later request promotes once all their reports name that promotion (S62).
// Requests for named topics share the latest promotion, and begin another if it has ended.
DecidedOrRefused<proto::PromoteMirrorAnswer> decide_promotion(
    const metadata::Image& image, const proto::PromoteMirrorRequest& request,
    const MirrorReports& reports, LogIndex next, const Limits& limits);

DecidedOrRefused<proto::FailoverMirrorAnswer> decide_failover(
    const metadata::Image& image, const proto::FailoverMirrorRequest& request,
    const MirrorReports& reports, const Limits& limits);

}  // namespace barnabas::controller
