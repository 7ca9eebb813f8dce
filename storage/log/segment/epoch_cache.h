// The leader epoch cache of one log (KIP-101, KIP-279): pairs of epoch and first offset, both
// ascending. Also detects a corrupted epoch in a batch, which the batch's CRC does not cover (S25).
//
// Stored lazily in Kafka's `leader-epoch-checkpoint` (docs/reference/formats.md). Recovery derives
// entries that a crash has lost from the batches.

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <string_view>
#include <vector>

#include "common/ids.h"

namespace barnabas::storage {

class EpochCache {
 public:
  struct Entry {
    LeaderEpoch epoch;
    Offset start;
    friend bool operator==(const Entry&, const Entry&) = default;
  };

  // DATA_LOSS if `text` is not a valid checkpoint.
  static absl::StatusOr<EpochCache> parse(std::string_view text);
  std::string text() const;

  // Records that `epoch` begins at `start`, unless it is already the last epoch. Removes
  // conflicting entries (not older, or beginning at or after `start`), which had no records.
  void begin(LeaderEpoch epoch, Offset start);
  // The log now ends at `end`: epochs that began there or later are gone.
  void truncate_end(Offset end);
  // The log now starts at `start`: the epoch that holds it begins there.
  void truncate_start(Offset start);
  void clear() { entries_.clear(); }

  bool empty() const { return entries_.empty(); }
  LeaderEpoch first() const { return entries_.empty() ? kNoLeaderEpoch : entries_.front().epoch; }
  LeaderEpoch last() const { return entries_.empty() ? kNoLeaderEpoch : entries_.back().epoch; }
  // Where the last epoch begins; -1 without any.
  Offset last_start() const { return entries_.empty() ? kNoOffset : entries_.back().start; }
  // -1 if `offset` lies before all entries.
  LeaderEpoch epoch_at(Offset offset) const;
  struct End {
    LeaderEpoch epoch;
    Offset end;
  };
  // As Log::epoch_end.
  End end_of(LeaderEpoch asked, Offset log_end) const;
  const std::vector<Entry>& entries() const { return entries_; }

 private:
  std::vector<Entry> entries_;
};

}  // namespace barnabas::storage
