// A partition's state as the clients of one listener see it. Shared by Metadata and
// DescribeTopicPartitions.

#pragma once

#include <cstdint>
#include <vector>

#include "broker/api/addresses.h"
#include "kafka/errors.h"
#include "metadata/image.h"

namespace barnabas::api {

struct ReachableLeader {
  BrokerId id = kNoBroker;
  kafka::ErrorCode error = kafka::ErrorCode::kLeaderNotAvailable;
};

inline ReachableLeader reachable_leader(const metadata::Image& image,
                                        const metadata::PartitionImage& state,
                                        const ConnectionFacts& connection) {
  if (state.leader == kNoBroker) return {};
  const metadata::BrokerImage* broker = image.broker(state.leader);
  if (broker == nullptr || !has_listener(*broker, connection.listener)) {
    return {kNoBroker, kafka::ErrorCode::kListenerNotFound};
  }
  return {state.leader, kafka::ErrorCode::kNone};
}

inline void add_ids(const std::vector<BrokerId>& from, std::vector<int32_t>& to) {
  for (BrokerId id : from) to.push_back(id.value());
}

// Appends the replicas whose brokers are fenced or not registered, or whose directory is offline.
inline void add_offline(const metadata::Image& image, const metadata::PartitionImage& state,
                        std::vector<int32_t>& to) {
  for (BrokerId replica : state.replicas) {
    const metadata::BrokerImage* broker = image.broker(replica);
    if (broker == nullptr || broker->fenced || broker->is_offline(state))
      to.push_back(replica.value());
  }
}

}  // namespace barnabas::api
