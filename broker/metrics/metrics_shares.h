// The metrics of this broker's share partitions and of its share coordinator.

#pragma once

#include <vector>

#include "broker/metrics/metrics_partitions.h"
#include "broker/metrics/remote_offsets.h"
#include "broker/session/controller_session.h"
#include "common/metrics/metrics.h"

namespace barnabas::share {
class Service;
}

namespace barnabas::broker {

// One scrape.
class ShareCollector {
 public:
  // At most this many groups get their own series. The others are summed under the empty name.
  static constexpr size_t kMaxGroups = 1'000;

  // `shares` may be null.
  ShareCollector(share::Service* shares, const ControllerSession& session);

  // The start offsets, for RemoteOffsets.
  const std::vector<group::OffsetFacts>& starts() const { return starts_; }
  void collect(const std::vector<PartitionFacts>& partitions, const RemoteOffsets::Ranges& remote,
               Exposition& into) const;

 private:
  struct Detail {
    int64_t complete = 0;
    int64_t pending_dead_letters = 0;
    bool blocked = false;
  };

  void collect_groups(const std::vector<PartitionFacts>& partitions,
                      const RemoteOffsets::Ranges& remote, Exposition& into) const;

  share::Service* const shares_;
  std::vector<group::OffsetFacts> starts_;
  std::vector<Detail> details_;  // by the same index
  uint64_t states_ = 0;
  uint64_t writes_ = 0;
};

}  // namespace barnabas::broker
