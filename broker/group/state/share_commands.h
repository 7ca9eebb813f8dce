// The commands of share groups (KIP-932), and their responses.
//
// The delivery state of a share group is stored by other coordinators (broker/share). To change it,
// the shard hands a ShareOperation to the caller, which carries it out and reports back with an
// EndShareOperationCommand. A group has at most one operation at a time.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/group/assignment/catalog.h"
#include "broker/group/assignment/partition_set.h"
#include "broker/group/state/consumer_commands.h"
#include "kafka/errors.h"

namespace barnabas::group {

// The result of DeleteGroups for a share group that needs a kDeleteGroup operation. Never sent.
inline constexpr kafka::ErrorCode kShareStateRemains = kafka::ErrorCode::kFencedStateEpoch;

struct ShareOperation {
  enum class Kind { kInitialize, kReset, kDeleteOffsets, kDeleteGroup };

  Kind kind = Kind::kInitialize;
  uint64_t id = 0;
  std::vector<TopicInfo> topics = {};  // each with the partitions from 0 to `partitions` - 1
};

struct ShareHeartbeatAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message = {};
  int32_t member_epoch = 0;
  int32_t heartbeat_interval_ms = 0;
  std::optional<PartitionSet> assignment = {};  // nullopt: unchanged
  std::optional<ShareOperation> initialize = {};
};

struct ShareHeartbeatCommand {
  using Answer = ShareHeartbeatAnswer;

  std::string group;
  std::string member_id;
  int32_t member_epoch = 0;
  std::optional<std::string> rack = {};                 // nullopt: unchanged
  std::optional<std::vector<std::string>> topics = {};  // nullopt: unchanged
  std::string client_id = {};
  std::string client_host = {};
  std::string user{};  // is charged for the memory
};

struct DescribeShareGroupAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message = {};
  int32_t epoch = 0;
  std::vector<DescribedConsumer> members = {};
  std::vector<TopicInfo> topics = {};  // the partitions that may have delivery state
};

struct DescribeShareGroupCommand {
  using Answer = DescribeShareGroupAnswer;

  std::string group;
  bool with_members = true;
};

struct ShareOperationAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message = {};
  ShareOperation operation = {};  // the started operation; a deletion lists only topics with state
};

// Refused unless the group is empty. No member joins until the operation ends.
struct BeginShareOperationCommand {
  using Answer = ShareOperationAnswer;

  std::string group;
  ShareOperation::Kind kind = ShareOperation::Kind::kReset;  // not kInitialize
  std::vector<TopicInfo> topics = {};                        // none for kDeleteGroup
};

// COORDINATOR_NOT_AVAILABLE: the operation has expired, or began before a reload.
struct EndShareOperationCommand {
  using Answer = ShareOperationAnswer;

  std::string group;
  uint64_t id = 0;
  std::vector<Uuid> failed = {};  // topics
  kafka::ErrorCode cause = kafka::ErrorCode::kNone;
};

}  // namespace barnabas::group
