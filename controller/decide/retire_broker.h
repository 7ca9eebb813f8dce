// Drains or unregisters a broker. A drained broker keeps its replicas, stays in sync, and leads
// only where no other replica can. If it is sick, the drain demotes it
// (metadata/values/sickness.h). An unregistered broker is removed from the metadata.
//
//   running --drain--> drained --undo--> running        (per broker id, so it survives restarts)
//   fenced  --unregister--> unknown                     (its logs are not trusted if it returns)

#pragma once

#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

// May be repeated: each call moves the leaderships that can be moved at that time.
DecidedOrRefused<proto::DrainBrokerAnswer> decide_drain_broker(
    const metadata::Image& image, const proto::DrainBrokerRequest& command, const Limits& limits);

DecidedOrRefused<proto::UnregisterBrokerAnswer> decide_unregister_broker(
    const metadata::Image& image, const proto::UnregisterBrokerRequest& command);

// Adds the records that remove the broker and its settings. On failure `decision` is unusable.
Failure add_unregistration(const metadata::Image& image, const metadata::BrokerImage& broker,
                           proto::Decision& decision);

// A broker with a wrong clock is treated as a drained one. Empty if the image already says so.
proto::Decision decide_clock_state(const metadata::Image& image,
                                   const metadata::BrokerImage& broker, bool is_wrong,
                                   const Limits& limits);

}  // namespace barnabas::controller
