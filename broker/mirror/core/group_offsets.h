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

// `end` is the high watermark of the copy. nullopt: the local offset stays.
inline std::optional<group::OffsetToCommit> offset_to_commit(const group::FetchedOffset& source,
                                                             const group::FetchedOffset& local,
                                                             Offset end, LeaderEpoch first_epoch) {
  const int64_t offset = planted("mirror: copies an offset beyond the copy")
                             ? source.offset
                             : std::min(source.offset, end.value());
  if (local.is_copied && local.offset == offset && local.metadata == source.metadata) {
    return std::nullopt;
  }
  // The consumers may have moved here first, and be between two runs.
  if (is_local_progress(local, first_epoch) && local.offset >= offset &&
      !planted("mirror: takes a group back to the source's offset")) {
    return std::nullopt;
  }
  const int32_t epoch = planted("mirror: copies the leader epoch of an offset")
                            ? source.leader_epoch
                            : group::kCopiedOffsetEpoch;
  return group::OffsetToCommit{source.partition, offset, epoch, source.metadata};
}

}  // namespace barnabas::mirror
