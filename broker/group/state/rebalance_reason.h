// Why a group rebalanced: a kind for metrics, and a sentence for operators.

#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "common/clock.h"

namespace barnabas::group {

enum class RebalanceKind : uint8_t {
  kMemberJoined,         // a new member joined
  kLeaderRejoined,       // the leader asked for a new assignment, as when its topics change
  kSubscriptionChanged,  // a member rejoined with other protocols or another subscription
  kStaticReplaced,       // a static member rejoined under a new id and needed a rebalance
  kMemberLeft,           // a member left voluntarily
  kMemberRemoved,        // an administrator removed it by its instance id
  kSessionExpired,       // no heartbeat within the session timeout
  kSyncTimedOut,         // no SyncGroup within the rebalance timeout
  kAssignmentTooLarge,   // the leader's assignment could not be stored
  kOverCapacity,         // loaded with more members than group.max.size allows
  kTopicsChanged,        // a subscribed topic was created, deleted or got more partitions
  kRevocationTimedOut,   // a member kept revoked partitions beyond its rebalance timeout
  kProtocolChanged,      // the group changed between the classic and the consumer protocol
};
inline constexpr size_t kRebalanceKinds = 13;

// As a label of a metric: "member_joined", ...
const char* name_of(RebalanceKind kind);

struct RebalanceReason {
  RebalanceKind kind = RebalanceKind::kMemberJoined;
  std::string text;  // names the member, and the client's reason if it sent one
  WallTime at;
  int32_t generation = 0;  // the generation that the rebalance ended
  int64_t number = 1;      // counts the group's rebalances since this broker loaded it
};

}  // namespace barnabas::group
