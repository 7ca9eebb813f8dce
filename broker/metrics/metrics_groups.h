// Consumer groups as metrics: state, members, and how far they are behind.
//
// Each group is shown by the broker that coordinates it. Its lag is the distance from what is
// committed to the high watermark, as this broker's own replica knows it, or else as the leader has
// told it (remote_offsets.h). Where neither is known, the group has no lag at all, as a sum over
// the other partitions would be too small. In seconds it is the age of the first record that is not
// consumed, as its own timestamp says: that is read from the log here, or from the leader's.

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
#include "common/http/operations_port.h"
#include "common/metrics/metrics.h"

namespace barnabas::broker {

class GroupCollector {
 public:
  // So many groups have series of their own; of the others only sums are shown.
  static constexpr size_t kMaxGroups = 1'000;
  // So many batches are read for their timestamps in one look.
  static constexpr int kMaxReads = 200;

  // `partitions`: those that have a replica here; `remote`: others.
  void collect(const group::CoordinatorFacts& groups, const std::vector<PartitionFacts>& partitions,
               const partition::Partitions& replicas, const RemoteOffsets::Ranges& remote,
               WallTime now, const http::MetricsQuery& query, Exposition& into);

 private:
  using Place = std::tuple<std::string, std::string, int32_t>;  // group, topic, partition
  // The timestamp of what is next to be consumed, as it was read when the offset was committed.
  struct Next {
    int64_t offset = -1;
    int64_t timestamp_ms = -1;
    bool seen = false;
  };

  // Milliseconds; nullopt: not known.
  std::optional<int64_t> age(const group::OffsetFacts& committed, const PartitionFacts& partition,
                             const partition::Partitions& replicas, WallTime now, int& reads);

  std::map<Place, Next> next_;
};

}  // namespace barnabas::broker
