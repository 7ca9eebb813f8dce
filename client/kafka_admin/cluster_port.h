// The interface between the subcommands and the brokers, in plain values. wire_cluster.h implements
// it, and tests have their own implementations.
//
// A Result that is a problem concerns the whole question. What concerns one group or one partition
// comes as Kafka's error code beside it.

#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/connection/problem.h"
#include "client/kafka_admin/hidden_offsets.h"
#include "client/kafka_admin/streams_details.h"
#include "kafka/extensions/last_rebalance.h"

namespace barnabas::client {

struct TopicPartition {
  std::string topic;
  int32_t partition = 0;
  auto operator<=>(const TopicPartition&) const = default;
};

struct Node {
  int32_t id = -1;
  std::string endpoint;  // HOST:PORT
  std::optional<std::string> rack = {};
};

struct GroupListing {
  std::string id;
  std::string state;          // "Stable", "Empty", ...
  std::string protocol_type;  // "consumer"; empty: offsets only
  std::string type;           // "classic", "consumer", "share" or "streams"
  int32_t coordinator = -1;
};

struct GroupMember {
  std::string id;
  std::optional<std::string> instance;  // static membership
  std::string client_id;
  std::string host;
  std::vector<TopicPartition> assigned;
  // The rest is set only in a group of type "consumer" or "streams".
  std::optional<int32_t> epoch = {};
  std::vector<TopicPartition> target = {};
  std::vector<std::string> subscribed_topics = {};
  std::string subscribed_regex = {};
  std::optional<bool> upgraded = {};  // false: it still uses the classic protocol
  // With this, `assigned` and `target` are the input partitions of the active tasks.
  std::optional<StreamsMemberDetails> streams = {};
};

struct GroupView {
  std::string id;
  ErrorCode code = ErrorCode::kNone;
  std::string message;
  std::string state;
  std::string protocol_type;
  std::string assignor;
  Node coordinator;
  std::vector<GroupMember> members;
  kafka::GroupDetails details;   // Kafka's brokers do not say
  std::string type = "classic";  // or "consumer" or "streams", which have the two epochs
  std::optional<int32_t> group_epoch = {};
  std::optional<int32_t> assignment_epoch = {};
  std::optional<StreamsGroupDetails> streams = {};
};

struct CommittedOffset {
  int64_t offset = -1;
  std::string metadata;
  ErrorCode code = ErrorCode::kNone;
  int32_t leader_epoch = -1;  // -1: not known
  bool is_copied = false;     // by a mirror; known only if the request has kCopiedOffsetTag
};

using OffsetsByGroup = std::map<std::string, std::map<TopicPartition, CommittedOffset>>;

struct PartitionTimes {
  std::map<int64_t, int64_t> times;  // ms by offset
  HiddenOffsets hidden;              // as far as they were seen while reading
};
using RecordTimes = std::map<TopicPartition, PartitionTimes>;

struct OffsetAnswer {
  int64_t offset = -1;  // -1: there is no such record
  ErrorCode code = ErrorCode::kNone;
};

inline constexpr int64_t kAtEnd = -1;  // as ListOffsets numbers them
inline constexpr int64_t kAtStart = -2;
inline constexpr int64_t kAtLocalStart = -4;  // of the leader's own log, in a tiered topic

struct ReplicaOnDisk {
  TopicPartition partition;
  int32_t node = -1;
  std::string directory;
  int64_t bytes = 0;
  int64_t lag = 0;  // records behind the high watermark
};

struct LogDirs {
  std::vector<ReplicaOnDisk> replicas;  // without future replicas and offline directories
};

struct ConfigValue {
  std::string key;
  std::optional<std::string> value;  // absent: none, or a secret
  int8_t source = 5;                 // as DescribeConfigs numbers them
  bool read_only = false;
  bool sensitive = false;
  int8_t type = 0;
  std::string documentation;
};

struct ReplicaRecords {
  ErrorCode code = ErrorCode::kNone;
  int64_t log_start = -1;
  int64_t high_watermark = -1;  // as this replica knows it
  std::string batches;          // the last one may be cut off
};

class DiskPort;
class TransactionPort;

class ClusterPort {
 public:
  virtual ~ClusterPort() = default;

  virtual TransactionPort& transactions() = 0;
  virtual DiskPort& directories() = 0;

  // The partitions of each; UNKNOWN_TOPIC_OR_PARTITION is a problem. Nothing is created.
  virtual Result<std::map<std::string, std::vector<int32_t>>> partitions(
      const std::set<std::string>& topics) = 0;

  virtual Result<std::vector<GroupListing>> list_groups() = 0;
  virtual Result<std::vector<GroupView>> describe_groups(const std::vector<std::string>& names) = 0;
  virtual Result<std::map<TopicPartition, CommittedOffset>> committed(const std::string& group) = 0;
  virtual Result<OffsetsByGroup> committed_by_group(const std::set<std::string>& names) = 0;
  // From outside of the group: refused while it has members.
  virtual Result<std::map<TopicPartition, ErrorCode>> commit(
      const std::string& group, const std::map<TopicPartition, int64_t>& offsets) = 0;
  virtual Result<std::map<std::string, ErrorCode>> delete_groups(
      const std::vector<std::string>& names) = 0;
  virtual Result<std::map<TopicPartition, ErrorCode>> delete_offsets(
      const std::string& group, const std::set<TopicPartition>& partitions) = 0;

  // For each partition kAtStart, kAtEnd, or a time in ms: the first record at it or later.
  virtual Result<std::map<TopicPartition, OffsetAnswer>> offsets(
      const std::map<TopicPartition, int64_t>& at) = 0;
  Result<std::map<TopicPartition, OffsetAnswer>> offsets_at(
      const std::set<TopicPartition>& partitions, int64_t when) {
    std::map<TopicPartition, int64_t> at;
    for (const TopicPartition& one : partitions) at[one] = when;
    return offsets(at);
  }
  // When the record at an offset, or the first one behind it, was made; ms since 1970. Offsets
  // without such a record are left out. Markers and aborted records do not count.
  virtual Result<RecordTimes> record_times(std::map<TopicPartition, std::set<int64_t>> at) = 0;
  // Deletes what is before an offset; -1: all. The answer is where each begins now.
  virtual Result<std::map<TopicPartition, OffsetAnswer>> delete_records(
      const std::map<TopicPartition, int64_t>& before) = 0;
  // Committed batches from `offset` on, from the replica on `node`, leader or follower.
  virtual Result<ReplicaRecords> read_replica(int32_t node, const TopicPartition& partition,
                                              int64_t offset) = 0;
  // The replicas of `topics` in the brokers' log directories; empty: of all topics.
  virtual Result<LogDirs> log_dirs(const std::set<std::string>& topics) = 0;
  // Of one broker, from its own mouth.
  virtual Result<std::vector<ConfigValue>> node_config(int32_t node) = 0;
};

}  // namespace barnabas::client
