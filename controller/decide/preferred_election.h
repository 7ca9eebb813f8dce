// Returns leadership to the preferred (first) replica once that replica is in sync again.

#pragma once

#include <set>

#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

// True if the partition is led by another replica although its preferred one could lead.
bool prefers_another_leader(const metadata::Image& image, const metadata::TopicPartition& id);
bool prefers_another_leader(const metadata::Image& image,
                            const metadata::PartitionImage& partition);

// Elects the preferred leaders of `candidates` where possible, up to `max_preferred_elections`.
proto::Decision decide_preferred_election(const metadata::Image& image,
                                          const std::set<metadata::TopicPartition>& candidates,
                                          const Limits& limits);

}  // namespace barnabas::controller
