// Resolves a request's partitions to local replicas: first in one image for the
// whole request, and then among this broker's replicas. Also identifies a requesting follower.

#pragma once

#include <memory>
#include <optional>

#include "broker/api/request.h"
#include "broker/api/services.h"
#include "common/probe.h"
#include "kafka/errors.h"

namespace barnabas::api {

struct ReplicaLookup {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  metadata::TopicPartition id;
  partition::LeaderHint leader;  // from the image
  std::shared_ptr<partition::Partition> replica;
};

// `topic` is null if the topic does not exist.
inline ReplicaLookup seek(const metadata::TopicImage* topic, int32_t index) {
  ReplicaLookup out;
  if (topic == nullptr || index < 0 || static_cast<size_t>(index) >= topic->partitions.size()) {
    out.error = kafka::ErrorCode::kUnknownTopicOrPartition;
    return out;
  }
  const metadata::PartitionImage& state = topic->partitions[static_cast<size_t>(index)];
  out.id = {topic->id, PartitionIndex{index}};
  out.leader = {state.leader, state.leader_epoch};
  return out;
}

// Sets `replica`, or NOT_LEADER_OR_FOLLOWER if it is not here.
inline void find_replica(Services& services, ReplicaLookup& lookup) {
  if (lookup.error != kafka::ErrorCode::kNone) return;
  lookup.replica = services.partitions.find(lookup.id);
  if (lookup.replica == nullptr) lookup.error = kafka::ErrorCode::kNotLeaderOrFollower;
}

// Identifies the sending broker, if it is registered with the claimed epoch. A request from an
// earlier incarnation may arrive after the next one has registered, and must not count for the new
// one (P27).
inline std::optional<partition::ReplicaIdentity> identify(const metadata::Image& image, BrokerId id,
                                                          BrokerEpoch claimed) {
  const metadata::BrokerImage* const broker = image.broker(id);
  if (broker == nullptr || claimed > broker->epoch) return std::nullopt;
  INJECTED_BUG("broker: listens to an earlier incarnation", claimed = broker->epoch);
  if (claimed < broker->epoch) {
    reached("broker: a request of an earlier incarnation was refused");
    return std::nullopt;
  }
  return partition::ReplicaIdentity{broker->id, broker->epoch,
                                    broker->directories.empty() ? Uuid() : broker->directories[0]};
}

}  // namespace barnabas::api
