// Gathers the data of groups once, for the subcommands that show it: the coordinators' view, the
// committed offsets, the partitions' offset ranges, and the age of the first unconsumed record.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/kafka_admin/cluster_port.h"
#include "kafka/errors.h"

namespace barnabas::client {

inline constexpr ErrorCode kGroupIdNotFound = ErrorCode::kGroupIdNotFound;

inline constexpr int64_t kUnknown = -1;

struct PartitionLag {
  TopicPartition partition;
  int64_t committed = kUnknown;
  int64_t start = kUnknown;
  int64_t end = kUnknown;
  int64_t lag = kUnknown;     // records that can still be read and have not been
  int64_t lag_ms = kUnknown;  // age of the first of them; 0 without any
  std::string metadata;
  std::string member;                 // that reads it now; empty: nobody
  ErrorCode code = ErrorCode::kNone;  // why its offsets are not known

  // The group may have read any number of these records, or skipped them.
  bool has_uncommitted_records() const { return committed < 0 && end > start; }
};

struct GroupFacts {
  GroupView view;
  std::vector<PartitionLag> partitions;  // committed or assigned, in order
  // The other partitions of their topics: no commit, and no member.
  std::vector<PartitionLag> untouched;
  // Sums over what is known; kUnknown where nothing is.
  int64_t lag() const;
  int64_t lag_ms() const;  // the largest
  // "topic:0" of each partition whose offsets could not be read.
  std::vector<std::string> unknown_partitions() const;
  // The same for those that have records but no committed offset, and the number of their records.
  std::vector<std::string> uncommitted_partitions() const;
  int64_t uncommitted_records() const;
  // Whether there are partitions of either kind. An empty `topic` stands for any.
  bool is_lower_bound(const std::string& topic = "") const;
};

// Every group of `names`, or all groups where none is named; a group that does not exist has
// view.code GROUP_ID_NOT_FOUND.
Result<std::vector<GroupFacts>> gather(ClusterPort& brokers, const std::vector<std::string>& names,
                                       int64_t now_ms);
// The two steps of gather(). The second reads records: one fetch for each partition with a lag.
Result<std::vector<GroupFacts>> gather_offsets(ClusterPort& brokers,
                                               const std::vector<std::string>& names);
Result<void> add_ages(ClusterPort& brokers, std::vector<GroupFacts>& groups, int64_t now_ms);

}  // namespace barnabas::client
