// Registers a new incarnation of a broker. The same decision fences the previous incarnation, which
// loses every leadership, with new leader epochs (S9). It also decides whether each replica is
// still trusted, from the broker's report of its last stop and its directories (S10):
//
//   known directory, stored epoch >= the last epoch in which the broker served,
//     and durable mode or a clean stop                 -> stays in the ISR or ELR;
//                                                         leads again only once it is unfenced
//   otherwise                                          -> leaves the ISR and ELR
//   the partition's directory is gone (wiped)          -> leaves both, and gets a new directory
//   that directory is back, and no replica has led
//     in between (absent_replica.h)                    -> judged as above, and rejoins the ELR
//   one of several directories is missing              -> offline: leaves the ISR, may stay in the
//                                                         ELR, and is judged when it returns (S47)

#pragma once

#include "controller/decide/rules/decided.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

struct Registration {
  proto::Decision decision;
  Failure failure;
  // Set to the broker epoch if this incarnation is already registered.
  std::optional<BrokerEpoch> known;
  // More changes are needed before the broker gets its epoch: commit this one, and decide again.
  bool again = false;
  // The decision contains the registration itself.
  bool registers = false;
};

// The caller has made sure that the previous incarnation is gone (S12).
Registration decide_registration(const metadata::Image& image, const proto::Register& command,
                                 const std::string& cluster_id, const Limits& limits);

// Validates the command: cluster id, broker and incarnation ids, listeners, directories, features.
Failure check_registration(const metadata::Image& image, const proto::Register& command,
                           const std::string& cluster_id);

// Controllers that lost their data bootstrap a new cluster, which has the old id if the cluster id
// is configured. A broker of the old cluster would treat all its replicas as strays.
Failure check_known_cluster(const metadata::Image& image, const proto::Register& command);

// Adds only the record of the new incarnation, without the changes to its partitions.
proto::RegisterBroker& add_registration_record(const proto::Register& command,
                                               proto::Decision& decision);

}  // namespace barnabas::controller
