// The actions of kafka-consumer-groups, one function each. Messages that Kafka's tool prints to
// stdout although something went wrong go there here too.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <map>
#include <string>
#include <vector>

#include "cli/kafka_tools/framework/setting.h"

namespace barnabas::cli::kafka_tools {

// Of an action that has failed and has printed why itself.
inline absl::Status said_already() { return absl::AbortedError(""); }

// --group, or all for --all-groups.
absl::StatusOr<std::vector<std::string>> meant_groups(WireCluster& cluster,
                                                      const Arguments& arguments);

// Each --topic, which is "topic" or "topic:0,1".
absl::StatusOr<std::vector<TopicPartition>> meant_partitions(WireCluster& cluster,
                                                             const Arguments& arguments);
// --to-datetime or --by-duration, in milliseconds since 1970. Earlier times give 0, because
// negative ones have other meanings in ListOffsets.
absl::StatusOr<int64_t> reset_time_of(const Arguments& arguments);
// For --shift-by: the sum, or the largest offset. `offset` is not negative.
inline int64_t shifted_offset(int64_t offset, int64_t by) {
  return by > 0 && offset > INT64_MAX - by ? INT64_MAX : offset + by;
}
// For a reset to a time after the last record.
void print_fallback_to_end(const TopicPartition& id, std::ostream& out);

// `kind` is "consumer" or "share". The names in `deleted` are quoted; `failed` has the reasons.
void print_deletions(const char* kind, const std::vector<std::string>& deleted,
                     const std::map<std::string, std::string>& failed, std::ostream& out);

absl::Status describe_groups(WireCluster& cluster, const Arguments& arguments, Streams streams);
absl::Status reset_offsets(WireCluster& cluster, const Arguments& arguments, Streams streams);
absl::Status delete_offsets(WireCluster& cluster, const Arguments& arguments, Streams streams);

}  // namespace barnabas::cli::kafka_tools
