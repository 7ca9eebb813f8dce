// The state of a leader whose partition a mirror copies or has copied.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "common/ids.h"
#include "metadata/values/mirror_state.h"

namespace barnabas::mirror {

struct CopyPosition {
  metadata::Mirror mirror{};  // never empty
  LeaderEpoch leader_epoch{0};
  Offset log_start{0};
  Offset high_watermark{0};
  // Where the copied batches end, and the local leader epoch of the last one; -1: it has none.
  Offset end{0};
  LeaderEpoch last_epoch = kNoLeaderEpoch;
  size_t open_transactions = 0;
  bool compacted = false;
  int64_t delete_retention_ms = 0;
  std::string obstacle{};  // why nothing can be appended for now
  std::string conflict{};  // why a reversed mirror cannot continue this log
};

}  // namespace barnabas::mirror
