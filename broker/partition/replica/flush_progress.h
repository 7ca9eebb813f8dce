// Tracks how much of a replica's log still waits for a flush, and runs the replica's side of each
// flush round.
//
// Not thread-safe: the caller holds the partition lock.

#pragma once

#include <cstdint>
#include <optional>

#include "broker/partition/replica/outcome.h"
#include "broker/partition/replica/replica.h"

namespace barnabas::partition {

class FlushProgress {
 public:
  explicit FlushProgress(Replica& replica) : replica_(replica) {}

  // Counts appended bytes, and requests a flush if one is needed now.
  void appended(uint64_t bytes, Outcome& outcome);
  // The log was emptied and now starts at another offset.
  void log_restarted(Outcome& outcome);

  // As in storage::FlushClient.
  std::optional<storage::FlushWork> begin_flush(size_t journal_room);
  void flushed(const storage::FlushTicket& ticket, const absl::Status& status, Outcome& outcome);

  // Counted since the replica was opened.
  uint64_t appended_bytes() const { return appended_bytes_; }
  uint64_t unflushed_bytes() const { return appended_bytes_ - flushed_bytes_; }
  // True while flush.messages or more records are not synced.
  bool overdue() const;
  // True from log_restarted() until a flush has made the restart durable.
  bool restart_pending() const { return new_start_ != NewStart::kNone; }

 private:
  Replica& replica_;
  // flushed_bytes_ <= flushing_bytes_ <= appended_bytes_
  uint64_t appended_bytes_ = 0;
  uint64_t flushing_bytes_ = 0;
  uint64_t flushed_bytes_ = 0;

  // After a log restart, the new segment name may not be on disk yet, and a crash could restore a
  // log that ends lower. kMade: no flush covers the restart yet. kInFlight: the running one does.
  enum class NewStart { kNone, kMade, kInFlight };
  NewStart new_start_ = NewStart::kNone;
};

}  // namespace barnabas::partition
