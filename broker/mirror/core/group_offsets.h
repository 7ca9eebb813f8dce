// Decides whether a group's offset in the source replaces the one in this cluster (S60).
#pragma once

#include <algorithm>
#include <optional>

#include "broker/group/state/commands.h"
#include "common/probe.h"

namespace barnabas::mirror {

// Whether a consumer of this cluster has committed `local` while the topic was mirrored.
// `first_epoch` is MirrorState::first_epoch: older offsets may lie in a truncated range.
inline bool is_local_progress(const group::FetchedOffset& local, LeaderEpoch first_epoch) {
  return local.offset >= 0 && !local.is_copied &&
         (first_epoch == LeaderEpoch{0} || local.leader_epoch >= first_epoch.value());
}

// The consumers may have moved here first, and be between two runs.
inline bool has_passed_locally(const group::FetchedOffset& local, int64_t offset,
                               LeaderEpoch first_epoch) {
  INJECTED_BUG("mirror: takes a group back to the source's offset", return false);
  return is_local_progress(local, first_epoch) && local.offset >= offset;
}

struct CopiedRange {
  Offset start{0};
  Offset end = kNoOffset;  // the high watermark
  LeaderEpoch first_epoch{0};
};

// nullopt: the local offset stays. An equal one is committed again if it dates from before
// `renew_before_ms`, so that it does not expire (S110).
inline std::optional<group::OffsetToCommit> offset_to_commit(const group::FetchedOffset& source,
                                                             const group::FetchedOffset& local,
                                                             const CopiedRange& range,
                                                             int64_t renew_before_ms) {
  int64_t offset = std::min(std::max(source.offset, range.start.value()), range.end.value());
  INJECTED_BUG("mirror: copies an offset beyond the copy", offset = source.offset);
  if (local.is_copied && local.offset == offset && local.metadata == source.metadata &&
      local.commit_timestamp_ms >= renew_before_ms) {
    return std::nullopt;
  }
  if (has_passed_locally(local, std::min(source.offset, offset), range.first_epoch))
    return std::nullopt;
  group::OffsetToCommit copy{source.partition, offset, group::kCopiedOffsetEpoch, source.metadata};
  INJECTED_BUG("mirror: copies the leader epoch of an offset",
               copy.leader_epoch = source.leader_epoch);
  return copy;
}

}  // namespace barnabas::mirror
