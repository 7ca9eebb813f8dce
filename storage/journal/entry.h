// The entry that a log writes to its disk's journal instead of syncing its own files (journal.h).

#pragma once

#include <compare>
#include <cstdint>

#include "common/buffer.h"
#include "common/ids.h"
#include "common/uuid.h"
#include "kafka/records/batch.h"

namespace barnabas::storage {

// Identifies a log across restarts. A topic recreated under the same name has another id.
struct LogName {
  Uuid topic;
  PartitionIndex partition;
  friend auto operator<=>(const LogName&, const LogName&) = default;
};

// Distinguishes a batch from any other that its log may ever have had at the same offset. An epoch
// has one leader, which writes each offset only once.
struct BatchLink {
  LeaderEpoch epoch = kNoLeaderEpoch;
  uint32_t crc = 0;
  friend bool operator==(const BatchLink&, const BatchLink&) = default;
};
inline BatchLink link_of(const kafka::BatchView& batch) {
  return {batch.leader_epoch(), batch.stored_crc()};
}

struct JournalEntry {
  LogName log;
  Offset first;      // base offset of `batches`; cancels this log's earlier entries from here on
  BatchLink before;  // the batch that ends at `first`
  Buffer batches;    // whole batches, as stored in the log; empty: the entry only cancels
};

}  // namespace barnabas::storage
