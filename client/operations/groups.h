// Moves the offsets of a consumer group, and deletes groups.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/operations/places.h"
#include "client/text/json.h"

namespace barnabas::client {

struct GroupSeekOptions {
  std::string group;
  std::vector<TopicChoice> topics;  // empty: all that the group has committed
  Position to;
  bool execute = false;
};

struct OffsetChange {
  TopicPartition partition;
  int64_t from = -1;  // -1: none
  Place to;
  ErrorCode code = ErrorCode::kNone;  // of `to`, or else of the change
  Result<void> result = {};
};

struct OffsetChanges {
  std::vector<OffsetChange> offsets;
  std::string note;  // of a dry run, or if the group is new
};

// Never commits while the group has members: their next commit would overwrite the offsets.
Result<OffsetChanges> seek_group(ClusterPort& brokers, const GroupSeekOptions& options);
// `with_bounds` adds the start and the end of each log.
Json offset_changes_json(const GroupSeekOptions& options, const OffsetChanges& changes,
                         bool with_bounds);

// [{"topic": "a", "partition": 0}, ...]
Json partitions_json(const std::vector<TopicPartition>& partitions);
// "a:0,1 b:2" with the separator " ", or `none`.
std::string partitions_text(const std::vector<TopicPartition>& partitions, const char* separator,
                            const char* none);

struct DeletedGroup {
  std::string name;
  Result<void> result;
};

Result<std::vector<DeletedGroup>> delete_named_groups(ClusterPort& brokers,
                                                      const std::vector<std::string>& names);
Json deleted_groups_json(const std::vector<DeletedGroup>& groups);

}  // namespace barnabas::client
