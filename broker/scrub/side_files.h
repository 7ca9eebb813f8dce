// Checks and restores the files of a replica that hold no records.

#pragma once

#include <absl/status/status.h>

#include <cstdint>

#include "broker/partition/replica/partition.h"
#include "storage/disk/disk.h"
#include "storage/log/segment/file_checks.h"
#include "storage/log/segment/gap.h"
#include "storage/log/segment/segment_index.h"

namespace barnabas::scrub {

// Follows a walk over one segment.
class SideFiles {
 public:
  SideFiles(storage::Disk& disk, const storage::SegmentSnapshot& segment);

  void see(const kafka::BatchView& batch, uint64_t position);
  // After the walk. Restores the indexes of a closed segment without gaps and, with the last
  // segment, the files of the whole replica. Returns the number of damaged files.
  uint64_t restore(partition::Partition& replica, bool has_gaps);

 private:
  uint64_t restore_indexes(partition::Partition& replica);
  uint64_t restore_identity(partition::Partition& replica);

  storage::Disk& disk_;
  const storage::SegmentSnapshot segment_;
  storage::IndexCheck stored_;
  storage::SegmentIndex rebuilt_;
};

}  // namespace barnabas::scrub
