// Collects the consumer groups from all brokers.

#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/kafka_tools/framework/offsets.h"
#include "cli/kafka_tools/framework/problems.h"
#include "client/kafka_admin/group_messages.h"
#include "client/kafka_admin/wire_cluster.h"

namespace barnabas::cli::kafka_tools {

using client::GroupMember;

struct Group {
  std::string name, state, assignor;
  client::Node coordinator;
  std::vector<GroupMember> members;                     // their ids are escaped for printing
  std::map<TopicPartition, CommittedOffset> committed;  // only if asked for
  std::string missing;  // why there is no such group, in the broker's words
  std::optional<int32_t> epoch, assignment_epoch;  // of the consumer and streams protocols
  std::optional<client::StreamsGroupDetails> streams;
  bool exists() const { return state != "Dead"; }
};

// The consumer groups of every broker, without those of other kinds (Kafka Connect's workers, say).
// A broker that cannot be asked is an error, as groups would be missing.
Result<std::vector<client::GroupListing>> list_groups(WireCluster& cluster);
// Describes the groups in batches and calls `visit` with each batch, in the order of `names`. Stops
// at the first error; a group that is neither of consumers nor a streams group is one.
Result<void> visit_groups(WireCluster& cluster, const std::vector<std::string>& names,
                          bool with_offsets,
                          absl::FunctionRef<Result<void>(const std::vector<Group>&)> visit);
// The error of a tool for groups of `type`, if the group has another type or does not exist.
Problem not_of_type(const Group& group, const char* type);
Result<void> commit_offsets(WireCluster& cluster, const Group& group,
                            const std::map<TopicPartition, int64_t>& offsets);

}  // namespace barnabas::cli::kafka_tools
