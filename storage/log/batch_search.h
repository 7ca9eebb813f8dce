// Finds a record in one batch by its timestamp. May decompress the batch.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>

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

// Moves decompression out of the partition's lock: it can take seconds, and the loop that sends
// heartbeats needs that lock. The caller repeats its search after each run(). Not thread-safe.
class DeferredSearches {
 public:
  // Named limit. Further batches are searched at once, so that the repetitions end.
  static constexpr size_t kMaxDeferredBatches = 128;

  // As find_record(), or as newest_record() without a timestamp, which must be the same in each
  // call. The result is unknown if is_due() afterwards.
  std::optional<RecordAt> search(const kafka::BatchView& batch, std::optional<int64_t> timestamp,
                                 Offset from);
  bool is_due() const { return due_.has_value(); }
  // Call it without the lock, if is_due().
  void run();

 private:
  using Key = std::tuple<Offset, uint32_t, Offset>;  // base offset, CRC, first offset to search
  struct Due {
    Key key;
    std::string batch;
    std::optional<int64_t> timestamp;
  };

  std::optional<Due> due_;
  std::map<Key, std::optional<RecordAt>> results_;
};

}  // namespace barnabas::storage
