// Holds the elections that waited for a broker's heartbeat (S105).
//
// After a full outage, the metadata still lists dead brokers as running and in sync. Suppose that
// broker 1 restarts first, and so loses its leaderships. If broker 2 were elected, clients would
// wait for a dead leader that soon leaves the metadata, which can deadlock librdkafka.
//
//   no candidate is heard --> no leader --a candidate's heartbeat--> it is elected
//                                 '------the session timeout-------> its fence elects the next
//
// The wait costs no availability, because a broker without a session cannot learn of its election.
// Pure.

#pragma once

#include <optional>
#include <vector>

#include "controller/decide/rules/decided.h"
#include "metadata/image.h"

namespace barnabas::controller {

class DeferredElections {
 public:
  // `heard` has just lost its mark in `image`. Scans the image once for each index, because all
  // brokers are heard after each change of the active controller.
  proto::Decision decide(const metadata::Image& image, BrokerId heard, const Limits& limits);

 private:
  void list_candidates(const metadata::Image& image);

  std::optional<LogIndex> listed_at_;
  std::vector<metadata::TopicPartition> candidates_;  // for a new leader
};

}  // namespace barnabas::controller
