// Consumer group metrics: state, members and lag.
//
// Each group's coordinator exports its metrics. Lag is the high watermark minus the offset of the
// first unconsumed record (unread_records.h). The high watermark comes from the local replica, or
// else from the leader (remote_offsets.h). If it is unknown for any partition, the group's lag is
// omitted, because a partial sum would be too small. A partition that has records but no commit
// makes the lag a lower bound. Lag in seconds is the age of the first unconsumed record, by its
// timestamp, which is read from the local log or from the leader.

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "broker/group/coordinator.h"
#include "broker/metrics/metrics_partitions.h"
#include "broker/metrics/remote_offsets.h"
#include "common/clock.h"
#include "common/metrics/metrics.h"
#include "monitoring/operations_port.h"

namespace barnabas::broker {

// Keeps the groups that have series in this scrape or in one without a filter, and lists their
// offsets. The latter stay so that a filter does not interrupt the refreshes of RemoteOffsets.
void select_groups(const http::MetricsQuery& query, group::CoordinatorFacts& facts);

// Adds the offset -1 for each partition without a commit, in the topics that a group has offsets in
// or subscribes to.
void add_uncommitted(const metadata::Image& image, group::CoordinatorFacts& facts);

class GroupCollector {
 public:
  // At most this many groups get their own series. The others appear only in the totals.
  static constexpr size_t kMaxGroups = 1'000;
  // At most this many partitions without a commit are looked at.
  static constexpr size_t kMaxUncommitted = 100'000;

  // `partitions` have a replica on this broker. `remote` covers the others.
  void collect(const group::CoordinatorFacts& groups, const std::vector<PartitionFacts>& partitions,
               const partition::Partitions& replicas, const RemoteOffsets::Ranges& remote,
               WallTime now, const http::MetricsQuery& query, Exposition& into);

 private:
  using Place = std::tuple<std::string, std::string, int32_t>;  // group, topic, partition
  // Caches the first unconsumed record until the group's offset passes it.
  struct Next {
    UnreadSearch search;
    Uuid topic;
    bool seen = false;
  };
  // Of one scrape.
  struct Effort {
    size_t searches = 0;
    size_t bytes = 0;
  };

  const UnreadSearch& find_unread(const group::OffsetFacts& committed,
                                  const PartitionFacts& partition,
                                  const partition::Partitions& replicas, Effort& effort);

  std::map<Place, Next> next_;
};

}  // namespace barnabas::broker
