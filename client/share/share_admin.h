// Administration of share groups over the Kafka protocol. Errors are reported as in cluster_port.h.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/kafka_admin/wire_cluster.h"

namespace barnabas::client {

struct ShareMemberView {
  std::string id = {};
  int32_t epoch = 0;
  std::string client_id = {};
  std::string host = {};
  std::optional<std::string> rack = {};
  std::vector<std::string> topics = {};  // its subscription
  std::vector<TopicPartition> assigned = {};
};

struct ShareGroupView {
  std::string id = {};
  ErrorCode code = ErrorCode::kNone;  // GROUP_ID_NOT_FOUND also if it is another type of group
  std::string message = {};
  std::string state = {};  // "Stable" or "Empty"
  int32_t epoch = 0;
  int32_t assignment_epoch = 0;
  std::string assignor = {};
  Node coordinator = {};
  std::vector<ShareMemberView> members = {};  // ordered by id
};

// A group's progress in one partition. -1: not known. Apache Kafka reports only the first five.
struct SharePartitionView {
  ErrorCode code = ErrorCode::kNone;
  std::string message = {};
  int64_t start_offset = -1;  // every earlier record is done; -1: the group has not fetched yet
  int32_t leader_epoch = -1;
  int64_t lag = -1;  // records that are not done

  int64_t waiting = -1;                // for a retry
  int64_t dead_letters_pending = -1;   // not yet written to the dead letter topic
  std::string dead_letter_error = {};  // why they cannot be written; empty: not blocked

  // With share.ordering=key, the key that holds the partition back.
  int64_t held_records = 0;                  // 0: there is none
  int64_t held_offset = -1;                  // of its first unfinished record
  std::optional<std::string> held_key = {};  // escaped; set by read_held_keys()
};
using ShareOffsets = std::map<TopicPartition, SharePartitionView>;

struct ShareError {
  ErrorCode code = ErrorCode::kNone;
  std::string message = {};
};

class ShareAdmin {
 public:
  explicit ShareAdmin(WireCluster& cluster) : cluster_(cluster) {}

  // Share groups only, ordered by id.
  Result<std::vector<GroupListing>> list();
  // In the order of `names`.
  Result<std::vector<ShareGroupView>> describe(const std::vector<std::string>& names);
  // Has an entry for each name. A group that does not exist has no partitions.
  Result<std::map<std::string, ShareOffsets>> offsets(const std::set<std::string>& names);
  // Every setting of a group, ordered by key. Source 8: set on the group itself.
  Result<std::vector<ConfigValue>> settings(const std::string& group);

  // These two are refused while the group has members. A reset creates a missing group.
  Result<std::map<TopicPartition, ShareError>> reset(
      const std::string& group, const std::map<TopicPartition, int64_t>& start_offsets);
  Result<std::map<std::string, ShareError>> delete_offsets(const std::string& group,
                                                           const std::set<std::string>& topics);

 private:
  WireCluster& cluster_;
};

}  // namespace barnabas::client
