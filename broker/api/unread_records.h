// Finds a group's first unread record. Its committed offset may point at a transaction marker or at
// aborted records instead, which no consumer commits past.

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/partition/replica/partition.h"
#include "common/ids.h"

namespace barnabas::api {

// One scrape runs at most this many searches on this broker, and as many on each leader.
inline constexpr size_t kMaxUnreadSearches = 200;
// The first read of a search covers this many bytes, or one batch.
inline constexpr size_t kUnreadSearchBytes = size_t{16} << 10;
// After markers and aborted records the search goes on in larger reads, up to this many bytes for
// all groups of a scrape and one leader. The next scrape continues there.
inline constexpr size_t kMaxUnreadSkipBytes = size_t{64} << 20;
inline constexpr size_t kUnreadSkipStep = size_t{1} << 20;

struct UnreadSearch {
  Offset from = kNoOffset;    // the committed offset, or the log start offset if that is higher
  Offset first = kNoOffset;   // there is no record from `from` up to here
  int64_t timestamp_ms = -1;  // of the record at `first`; -1: it has not been found yet
  bool may_abort = false;     // that record is at or beyond the last stable offset

  bool is_over(Offset end) const { return first >= end || (timestamp_ms >= 0 && !may_abort); }
  // Starts again, unless `offset` lies in the range that has been searched.
  void move_to(Offset offset) {
    if (offset < from || offset > first) *this = {offset, offset};
  }
  // The offset from which a group at `offset` lags.
  Offset lags_from(Offset offset) const {
    return offset >= from && offset <= first ? first : offset;
  }
  // `batches` were read from `first` on. `aborted` has the producer and the first offset of each
  // aborted transaction in them.
  void read(std::string_view batches, std::vector<std::pair<ProducerId, Offset>> aborted);
  // Continues in a local replica, and may wait for the disk. `view` is the replica's. Adds to
  // `bytes_read`, which all searches of a scrape share.
  void read(partition::Partition& replica, const partition::PartitionView& view,
            size_t& bytes_read);
};

}  // namespace barnabas::api
