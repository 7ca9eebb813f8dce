// Reads the keys of records for share.ordering=key. It decompresses, so it runs on a reader thread.

#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "broker/share/delivery/key_order.h"
#include "broker/share/delivery/log_batch.h"
#include "common/buffer.h"

namespace barnabas::share {

// A scan opens no further batch after this many decompressed bytes.
inline constexpr size_t kMaxScanBytes = size_t{1} << 20;

struct ScanJob {
  Buffer bytes;  // whole batches, from the one that holds `from` or an earlier one on
  std::vector<LogBatch> batches;  // of `bytes`
  int64_t from = 0;
  int64_t end = 0;
  size_t enough = 0;  // records after which no further batch is opened
  size_t most = 0;    // records after which the scan ends within a batch
};

// Covers at least one offset. It ends with a batch that cannot be decoded.
KeyScan scan_keys(const ScanJob& job);

}  // namespace barnabas::share
