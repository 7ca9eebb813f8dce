// Decides the changes that brokers ask for while they copy: the state of partitions, and the
// source's topics, settings and ACLs.
#pragma once

#include <string>
#include <vector>

#include "common/random.h"
#include "controller/mirrors/records.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

struct MirrorChange {
  proto::Decision decision;
  std::vector<std::string> refusals;  // in words, for the mirror's status
};

// `cluster_id` is this cluster's. Parts that are out of date are ignored.
MirrorChange decide_change_mirror(const metadata::Image& image, BrokerId broker,
                                  const proto::ChangeMirror& command, const std::string& cluster_id,
                                  Random& random, const Limits& limits);

}  // namespace barnabas::controller
