// Copies the records that a follower must truncate after an election without a comparison of logs,
// because they may have been acknowledged (S31). The copy is a directory of segment files beside
// the replica's. Only an operator removes it. Used under the partition's lock.

#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <string>

#include "broker/partition/replica/replica.h"

namespace barnabas::partition {

inline constexpr char kKeptTailSuffix[] = "-tail-kept";

class KeptTail {
 public:
  // One call copies and syncs at most this much, or one batch.
  static constexpr size_t kBytesPerStep = size_t{8} << 20;

  explicit KeptTail(Replica& replica) : replica_(replica) {}

  // Whether the log may have acknowledged records that the leader lacks.
  bool is_due() const;
  // Where to truncate next on the way to `from`, so that the copy fits the disk.
  Offset next_cut(Offset from) const;
  // Call it before the log drops its records from `from` on. True: they need no copy, or the copy
  // is durable and the high watermark no longer covers them. False: call it again.
  // RESOURCE_EXHAUSTED: the rest of the copy would take more than half of the free space.
  absl::StatusOr<bool> keep(Offset from);

 private:
  struct Copy {
    LeaderEpoch leader_epoch;
    Offset from;
    Offset end;
    friend bool operator==(const Copy&, const Copy&) = default;
  };

  std::string directory() const;
  absl::Status copy_step();

  Replica& replica_;
  Copy copy_;  // the copy in progress
  Offset next_;
};

}  // namespace barnabas::partition
