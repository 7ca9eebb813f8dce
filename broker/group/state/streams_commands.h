// The commands of streams groups (KIP-1071), and their responses.
//
// A topology has subtopologies. Each has one task for each partition of its largest source topic.

#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/group/state/consumer_commands.h"

namespace barnabas::group {

struct TaskId {
  std::string subtopology;
  int32_t partition = 0;
  friend auto operator<=>(const TaskId&, const TaskId&) = default;
};
using TaskSet = std::vector<TaskId>;  // sorted, without repeats

struct Tasks {
  TaskSet active;
  TaskSet standby;

  size_t size() const { return active.size() + standby.size(); }
  friend bool operator==(const Tasks&, const Tasks&) = default;
};

// For each task with local state, the sum of its changelogs' offsets.
using TaskOffsets = std::map<TaskId, int64_t>;
inline constexpr size_t kTaskOffsetBytes = 100;  // an entry's memory, besides a long id

size_t offset_bytes_of(const TaskOffsets& offsets);

struct InternalTopicSpec {
  std::string name;
  int32_t partitions = 0;          // 0: the coordinator derives it
  int16_t replication_factor = 0;  // 0 or -1: the cluster's default
  std::map<std::string, std::string> configs = {};
  friend bool operator==(const InternalTopicSpec&, const InternalTopicSpec&) = default;
};

// Topics that need the same number of partitions, as indexes into their subtopology's lists.
struct CopartitionGroup {
  std::vector<int16_t> sources = {};
  std::vector<int16_t> repartition_sources = {};
  friend bool operator==(const CopartitionGroup&, const CopartitionGroup&) = default;
};

struct Subtopology {
  std::vector<std::string> sources = {};
  std::vector<InternalTopicSpec> repartition_sources = {};
  std::vector<std::string> repartition_sinks = {};
  std::vector<InternalTopicSpec> changelogs = {};  // a subtopology with one is stateful
  std::vector<CopartitionGroup> copartition_groups = {};

  // Visits the names of the sources and the repartition sources.
  template <class Visit>
  void each_input(Visit visit) const {
    for (const std::string& topic : sources) visit(topic);
    for (const InternalTopicSpec& topic : repartition_sources) visit(topic.name);
  }
  friend bool operator==(const Subtopology&, const Subtopology&) = default;
};

struct Topology {
  int32_t epoch = 0;
  std::map<std::string, Subtopology> subtopologies = {};  // by id

  // An estimate of its memory, and an upper bound of its record.
  size_t bytes() const;
  friend bool operator==(const Topology&, const Topology&) = default;
};

// Where a member serves interactive queries.
struct UserEndpoint {
  std::string host;
  uint16_t port = 0;
  friend auto operator<=>(const UserEndpoint&, const UserEndpoint&) = default;
};

struct EndpointPartitions {
  using ByTopic = std::map<std::string, std::vector<int32_t>>;
  ByTopic active;
  ByTopic standby;
};
using EndpointMap = std::map<UserEndpoint, EndpointPartitions>;

struct StreamsStatus {
  // Numbered as on the wire.
  enum class Code : int8_t {
    kStaleTopology,
    kMissingSourceTopics,
    kIncorrectlyPartitionedTopics,
    kMissingInternalTopics,
    kShutdownApplication,
    kAssignmentDelayed,
    kMissingClientTags
  };
  Code code = Code::kStaleTopology;
  std::string detail;
};

struct StreamsHeartbeatAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message = {};
  int32_t member_epoch = 0;
  int32_t heartbeat_interval_ms = 0;
  int32_t task_offset_interval_ms = 0;
  int64_t acceptable_recovery_lag = -1;
  std::vector<StreamsStatus> statuses = {};
  std::optional<Tasks> assignment = {};  // nullopt: unchanged
  int32_t endpoint_epoch = 0;
  std::shared_ptr<const EndpointMap> endpoints = {};  // null: unchanged
  // The caller must try to create them as the member's user, and send a TopicCreationCommand.
  std::vector<InternalTopicSpec> topics_to_create = {};
};

// An optional field without a value is unchanged since the member's last heartbeat.
struct StreamsHeartbeatCommand {
  using Answer = StreamsHeartbeatAnswer;

  std::string group;
  std::string member_id;
  int32_t member_epoch = kJoinEpoch;
  int32_t rebalance_timeout_ms = -1;      // -1: unchanged
  std::optional<Topology> topology = {};  // of a joining member
  std::optional<Tasks> owned = {};
  std::optional<std::string> rack = {};
  std::optional<std::string> instance_id = {};
  std::optional<std::string> process_id = {};
  std::optional<UserEndpoint> endpoint = {};
  std::optional<std::map<std::string, std::string>> tags = {};
  std::optional<TaskOffsets> offsets = {};
  std::optional<TaskOffsets> end_offsets = {};
  bool shutdown_application = false;
  int32_t endpoint_epoch = 0;  // of the EndpointMap that the member has
  std::string client_id = {};
  std::string client_host = {};
  std::string user{};  // is charged for the memory

  // Of the rack, instance id, process id, endpoint and tags.
  size_t detail_bytes() const;
};

struct TopicCreationAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
};

// The outcome of StreamsHeartbeatAnswer::topics_to_create.
struct TopicCreationCommand {
  using Answer = TopicCreationAnswer;

  std::string group;
  std::string failure;  // empty: none
};

struct StreamsMemberDetails {
  int32_t topology_epoch = 0;
  std::string process_id = {};  // members of one process share a state directory
  std::optional<UserEndpoint> endpoint = {};
  std::map<std::string, std::string> tags = {};
  friend bool operator==(const StreamsMemberDetails&, const StreamsMemberDetails&) = default;
};

struct DescribedStreamsMember {
  std::string member_id;
  int32_t member_epoch = 0;
  std::optional<std::string> rack;
  std::string client_id;
  std::string client_host;
  StreamsMemberDetails details;
  Tasks assigned;
  Tasks target;
  std::optional<std::string> instance_id = {};
  TaskOffsets offsets = {};
  TaskOffsets end_offsets = {};
};

struct DescribeStreamsAnswer {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message = {};
  GroupState state = GroupState::kDead;
  int32_t group_epoch = 0;
  int32_t assignment_epoch = 0;
  Topology topology = {};  // with the derived partition counts
  std::vector<DescribedStreamsMember> members = {};
  // Not in Kafka's response; see DescribeGroupAnswer.
  std::optional<RebalanceReason> last_rebalance = {};
  int64_t offsets_expire_ms = -1;
  std::string not_ready_reason = {};
};

struct DescribeStreamsCommand {
  using Answer = DescribeStreamsAnswer;

  std::string group;
};

}  // namespace barnabas::group
