// The commands of a coordinator shard and their responses: plain values, without wire versions.
//
// The handlers convert requests of every version to these commands, and convert the responses back.
// Behavior that depends on the version is a flag here (`require_member_id`, `can_skip_assignment`).
// Commands own their strings, because they outlive the request's frame.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "broker/coordinator/effects.h"
#include "broker/group/state/consumer_commands.h"
#include "broker/group/state/group_state.h"
#include "broker/group/state/rebalance_reason.h"
#include "broker/group/state/share_commands.h"
#include "broker/group/state/streams_commands.h"
#include "common/clock.h"
#include "common/uuid.h"
#include "kafka/errors.h"

namespace barnabas::group {

using coordinator::AppendId;
using coordinator::Now;
using coordinator::Token;

// ---- Membership ----

// One assignment protocol that a member supports, with the member's metadata for it.
struct Protocol {
  std::string name;
  std::string metadata;
  friend bool operator==(const Protocol&, const Protocol&) = default;
};

struct JoinCommand {
  using Answer = struct JoinAnswer;
  std::string group;
  std::string member_id;  // "": new
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string client_host;
  int32_t session_timeout_ms = 0;
  int32_t rebalance_timeout_ms = -1;  // -1 (JoinGroup v0): the session timeout
  std::string protocol_type;
  std::vector<Protocol> protocols;  // in order of preference
  std::string reason;               // free text from the client (v8+)
  // v4+: a new dynamic member first gets MEMBER_ID_REQUIRED with its id, and must join again.
  bool require_member_id = false;
  // v9+: a static leader that rejoins can be told to skip the assignment.
  bool can_skip_assignment = false;
  std::string user{};  // is charged for the memory
};

struct JoinedMember {
  std::string member_id;
  std::optional<std::string> instance_id;
  std::string metadata;
};

struct JoinAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  int32_t generation = -1;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol;
  std::string leader;
  bool skip_assignment = false;
  std::string member_id;
  std::vector<JoinedMember> members;  // for the leader only
};

struct MemberAssignment {
  std::string member_id;
  std::string assignment;
};

struct SyncCommand {
  using Answer = struct SyncAnswer;
  std::string group;
  int32_t generation = -1;
  std::string member_id;
  std::optional<std::string> instance_id;
  std::optional<std::string> protocol_type;  // v5+
  std::optional<std::string> protocol;       // v5+
  std::vector<MemberAssignment> assignments;
  std::string user{};  // is charged for the memory
};

struct SyncAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::optional<std::string> protocol_type;
  std::optional<std::string> protocol;
  std::string assignment;
};

struct HeartbeatCommand {
  using Answer = struct HeartbeatAnswer;
  std::string group;
  int32_t generation = -1;
  std::string member_id;
  std::optional<std::string> instance_id;
};

struct HeartbeatAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
};

struct LeavingMember {
  std::string member_id;  // "" with an instance id: removed by an administrator
  std::optional<std::string> instance_id;
  std::string reason;  // v5+
};

struct LeaveCommand {
  using Answer = struct LeaveAnswer;
  std::string group;
  std::vector<LeavingMember> members;
};

struct LeftMember {
  std::string member_id;
  std::optional<std::string> instance_id;
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
};

// Before v3 a request has one member, whose error becomes the response's unless `error` is set.
struct LeaveAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::vector<LeftMember> members;  // in request order
};

// ---- Offsets ----

// The stored leader epoch of an offset that a mirror has copied. Clients see -1 (S60).
inline constexpr int32_t kCopiedOffsetEpoch = -2;

struct OffsetToCommit {
  int32_t partition = 0;
  int64_t offset = -1;
  int32_t leader_epoch = -1;
  std::string metadata;  // null on the wire is ""
};

struct TopicOffsetsToCommit {
  std::string topic;
  std::vector<OffsetToCommit> partitions;
  Uuid topic_id{};  // of the topic that had the name when the request arrived
};

struct CommitOffsetsCommand {
  using Answer = struct CommitOffsetsAnswer;
  std::string group;
  int32_t generation = -1;  // -1 with an empty member id: not a member
  std::string member_id;
  std::optional<std::string> instance_id;
  // v2-4: the retention time of these offsets; -1: the broker's setting.
  int64_t retention_ms = -1;
  // True from v9: a commit with a generation to an unknown group gets GROUP_ID_NOT_FOUND instead of
  // ILLEGAL_GENERATION. Members of the consumer protocol must use v9 or later.
  bool is_v9_or_later = false;  // or version 6 of TxnOffsetCommit, which has the same errors
  std::vector<TopicOffsetsToCommit> topics;
  // TxnOffsetCommit: the offsets are pending until the producer's marker arrives.
  std::optional<partition::TransactionGuard> transaction{};
  std::string user{};  // is charged for the memory
};

// A transaction marker for the shard's partition of __consumer_offsets.
struct MarkerCommand {
  using Answer = struct MarkerAnswer;
  partition::MarkerArgs args;
};

struct MarkerAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
};

struct PartitionError {
  int32_t partition = 0;
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
};

struct TopicErrors {
  std::string topic;
  std::vector<PartitionError> partitions;
};

// An error of the whole command is repeated on each partition, as in Apache Kafka.
struct CommitOffsetsAnswer {
  std::vector<TopicErrors> topics;  // in request order
};

struct TopicPartitions {
  std::string topic;
  std::vector<int32_t> partitions;
};

struct FetchOffsetsCommand {
  using Answer = struct FetchOffsetsAnswer;
  std::string group;
  std::optional<std::vector<TopicPartitions>> topics;  // nullopt: all that are committed
  bool require_stable = false;
  // v9+: set by members of the consumer protocol.
  std::string member_id = {};
  int32_t member_epoch = -1;
};

struct FetchedOffset {
  int32_t partition = 0;
  int64_t offset = -1;  // -1: nothing is committed
  int32_t leader_epoch = -1;
  std::string metadata;
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  bool is_copied = false;  // by a mirror
  int64_t commit_timestamp_ms = -1;
};

struct FetchedTopic {
  std::string topic;
  std::vector<FetchedOffset> partitions;
};

struct FetchOffsetsAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::vector<FetchedTopic> topics;
};

struct DeleteOffsetsCommand {
  using Answer = struct DeleteOffsetsAnswer;
  std::string group;
  std::vector<TopicPartitions> topics;
};

struct DeleteOffsetsAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;  // if set, `topics` is empty
  std::vector<TopicErrors> topics;
};

// ---- Groups ----

struct DeleteGroupsCommand {
  using Answer = struct DeleteGroupsAnswer;
  std::vector<std::string> groups;
};

struct DeletedGroup {
  std::string group;
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
};

struct DeleteGroupsAnswer {
  std::vector<DeletedGroup> groups;  // in request order
};

struct ListGroupsCommand {
  using Answer = struct ListGroupsAnswer;
  std::vector<std::string> states;  // case-insensitive; empty: all
  std::vector<std::string> types;   // case-insensitive; empty: all
};

struct ListedGroup {
  std::string group;
  std::string protocol_type;
  GroupState state = GroupState::kEmpty;
  GroupType type = GroupType::kClassic;
};

struct ListGroupsAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::vector<ListedGroup> groups;  // by name
};

struct DescribeGroupCommand {
  using Answer = struct DescribeGroupAnswer;
  std::string group;
};

struct DescribedMember {
  std::string member_id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string client_host;
  std::string metadata;  // under the chosen protocol; "" unless the group is stable
  std::string assignment;
};

// An unknown group gets GROUP_ID_NOT_FOUND and kDead. Before DescribeGroups v6, that error is not
// sent on the wire.
struct DescribeGroupAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  GroupState state = GroupState::kDead;
  std::string protocol_type;
  std::string protocol;  // "" unless the group is stable
  std::vector<DescribedMember> members;
  // Not in Kafka's response.
  int32_t generation = 0;
  std::string leader;
  std::optional<RebalanceReason> last_rebalance;
  // When the first offset expires if the group does not change, in ms since 1970; -1: never.
  int64_t offsets_expire_ms = -1;
};

using Command =
    std::variant<JoinCommand, SyncCommand, HeartbeatCommand, LeaveCommand, CommitOffsetsCommand,
                 FetchOffsetsCommand, DeleteOffsetsCommand, DeleteGroupsCommand, ListGroupsCommand,
                 DescribeGroupCommand, MarkerCommand, ConsumerHeartbeatCommand,
                 DescribeConsumersCommand, ShareHeartbeatCommand, DescribeShareGroupCommand,
                 BeginShareOperationCommand, EndShareOperationCommand, StreamsHeartbeatCommand,
                 DescribeStreamsCommand, TopicCreationCommand>;

using Result = std::variant<JoinAnswer, SyncAnswer, HeartbeatAnswer, LeaveAnswer,
                            CommitOffsetsAnswer, FetchOffsetsAnswer, DeleteOffsetsAnswer,
                            DeleteGroupsAnswer, ListGroupsAnswer, DescribeGroupAnswer, MarkerAnswer,
                            ConsumerHeartbeatAnswer, DescribeConsumersAnswer, ShareHeartbeatAnswer,
                            DescribeShareGroupAnswer, ShareOperationAnswer, StreamsHeartbeatAnswer,
                            DescribeStreamsAnswer, TopicCreationAnswer>;

// The command's group id. DeleteGroups is sent for one group at a time, so its first group is used.
// Empty for ListGroups and markers.
std::string_view group_of(const Command& command);

}  // namespace barnabas::group
