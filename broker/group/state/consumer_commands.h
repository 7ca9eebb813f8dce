// The commands of the consumer protocol (KIP-848), and their responses.

#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/group/assignment/partition_set.h"
#include "broker/group/state/group_state.h"
#include "broker/group/state/rebalance_reason.h"
#include "kafka/errors.h"

namespace barnabas::group {

// Special member epochs.
inline constexpr int32_t kJoinEpoch = 0;
inline constexpr int32_t kLeaveEpoch = -1;
inline constexpr int32_t kStaticLeaveEpoch = -2;  // keeps its partitions until its session ends

// Whether the sender may describe a topic; empty: all topics. Runs on the shard's loop.
using TopicFilter = std::function<bool(const std::string& topic)>;

struct ConsumerHeartbeatAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message = {};
  std::string member_id = {};
  int32_t member_epoch = 0;
  int32_t heartbeat_interval_ms = 0;
  std::optional<PartitionSet> assignment = {};  // nullopt: unchanged
};

// An optional field without a value is unchanged since the member's last heartbeat.
struct ConsumerHeartbeatCommand {
  using Answer = ConsumerHeartbeatAnswer;

  std::string group;
  std::string member_id;  // "" when joining in version 0: the coordinator chooses one
  int32_t member_epoch = kJoinEpoch;
  int32_t rebalance_timeout_ms = -1;  // -1: unchanged
  std::optional<std::string> instance_id;
  std::optional<std::string> rack;
  std::optional<std::vector<std::string>> topics;
  std::optional<std::string> regex;
  std::optional<std::string> assignor;
  std::optional<PartitionSet> owned;
  std::string client_id;
  std::string client_host;
  TopicFilter may_describe;
  std::string user{};  // is charged for the memory
};

// A member of any modern group.
struct DescribedConsumer {
  std::string member_id;
  std::optional<std::string> instance_id;
  std::optional<std::string> rack;
  int32_t member_epoch = 0;
  std::string client_id;
  std::string client_host;
  std::vector<std::string> topics;
  std::string regex;
  PartitionSet assigned;
  PartitionSet target;
  bool classic = false;  // it uses JoinGroup and SyncGroup
};

struct DescribeConsumersAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message = {};
  GroupState state = GroupState::kDead;
  int32_t group_epoch = 0;
  int32_t assignment_epoch = 0;
  std::string assignor = {};
  std::vector<DescribedConsumer> members = {};
  // Not in Kafka's response; see DescribeGroupAnswer.
  std::optional<RebalanceReason> last_rebalance = {};
  int64_t offsets_expire_ms = -1;
};

struct DescribeConsumersCommand {
  using Answer = DescribeConsumersAnswer;

  std::string group;
};

}  // namespace barnabas::group
