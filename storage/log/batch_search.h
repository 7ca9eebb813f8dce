// Finds a record in one batch by its timestamp. May decompress the batch.

#pragma once

#include <cstdint>
#include <optional>

#include "common/ids.h"
#include "kafka/records/batch.h"

namespace barnabas::storage {

struct RecordAt {
  Offset offset;
  int64_t timestamp;
};

// The first record of `batch` at or after both bounds.
std::optional<RecordAt> find_record(const kafka::BatchView& batch, int64_t timestamp, Offset from);
// The first record with the largest timestamp, of those at or after `from`.
std::optional<RecordAt> newest_record(const kafka::BatchView& batch, Offset from);

}  // namespace barnabas::storage
