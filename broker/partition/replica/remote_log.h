// Records of a partition that are kept outside its replicas, so that the local log can start later:
//
//   log start <= local start <= remote end <= last stable offset
//
// The log start of such a partition is committed in the metadata before anything is deleted (S41).

#pragma once

#include <memory>
#include <optional>

#include "broker/partition/replica/partition.h"

namespace barnabas::partition {

// Reads the records below the local start. It needs no lock, and never waits for its store.
class RemoteReader {
 public:
  virtual ~RemoteReader() = default;
  virtual bool holds(Offset offset) const = 0;
  // Completes an answer that has FetchResult::remote set.
  virtual void fetch(const FetchArgs& args, FetchResult& answer) const = 0;
  // True if a fetch from `offset` would return records or an error now.
  virtual bool is_ready(Offset offset) const = 0;
  // As Partition::read_log(). kUnavailable: not yet.
  virtual absl::StatusOr<Buffer> read(Offset from, size_t max_bytes, Offset below) const = 0;
  // `answer` is that of the local log, without an error.
  virtual void list_offsets(const ListOffsetsArgs& args, ListOffsetsResult& answer) const = 0;
  // For an epoch before the first one of the local log.
  virtual EpochEndResult epoch_end(LeaderEpoch asked) const = 0;
  virtual std::optional<int64_t> timestamp_near(Offset offset) const = 0;
};

struct RemoteRange {
  Offset start;
  Offset end;
  LeaderEpoch last_epoch;  // of the record before `end`
};

// The caller holds the partition lock.
class RemoteLog {
 public:
  virtual ~RemoteLog() = default;
  virtual RemoteRange range() const = 0;
  // nullptr: the local log has all records.
  virtual std::shared_ptr<const RemoteReader> reader() const = 0;
  // In any role: the remote copy of some batches, from the one that holds `from`, for the repair of
  // a local segment. kUnavailable: not yet. kNotFound: there is none.
  virtual absl::StatusOr<Buffer> read_copy(Offset from) const = 0;
  virtual void role_changed() = 0;
  // The local log is empty again, and may lack the earlier producers (S42).
  virtual void log_restarted() = 0;
  // Another replica has deleted its records below `start`. A follower calls it for each response of
  // its leader.
  virtual void peer_starts_at(Offset start) = 0;
  // How far the local log may be trimmed.
  virtual Offset allowed_local_start() const = 0;

  // ---- For a leader ----
  // The store has records beyond range(), so new records would take their offsets (S90).
  virtual bool is_store_ahead() const = 0;
  // Applies the topic's retention to both logs.
  virtual absl::Status check_retention() = 0;
  virtual void raise_log_start(Offset to) = 0;
};

}  // namespace barnabas::partition
