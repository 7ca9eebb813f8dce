// A replica, as the jobs of tiered storage use it. Thread-safe.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/partition/replica/partition.h"
#include "broker/tier/objects/manifest.h"

namespace barnabas::tier {

// A tiered replica's pending work for the object store and the controller.
struct TierWork {
  // In any role: the replica waits for the producer state below this offset (S42).
  Offset lacks_producers_below = kNoOffset;
  Offset local_start{0};
  Offset local_end{0};
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // that its log has begun
  bool is_store_ahead = false;              // as last set
  // The replica waits to delete these records until they are found in the store (S75, S87).
  Offset unconfirmed_from{0};
  Offset unconfirmed_end{0};
  uint64_t local_bytes = 0;  // of a follower with such records
  LeaderEpoch leading_in = kNoLeaderEpoch;
  // The rest is for a leader. Nothing is due where these are at or below the committed values.
  Offset start = kNoOffset;       // the log start offset to commit
  Offset upload_end = kNoOffset;  // committed, stable and on disk (S39)
  Offset stable_end = kNoOffset;  // likewise, but also inside a segment
  uint64_t backlog_bytes = 0;     // about the size of the records that are due for upload
  Duration delete_delay{};        // file.delete.delay.ms
};

// The contents of an object besides its batches.
struct TierFacts {
  std::vector<storage::AbortedTransaction> aborted;
  std::string producers;  // a snapshot; empty: there are none
};

class TierSource {
 public:
  explicit TierSource(std::shared_ptr<partition::Partition> replica)
      : replica_(std::move(replica)) {}

  TierWork work() const;
  // As Partition::read_log().
  absl::StatusOr<Buffer> read(Offset from, size_t max_bytes, Offset below) const;
  // For the records [from, to), after they were read. Fails unless this replica has been in
  // `epoch` all the time, and still holds them. A follower's must be below shared_end().
  absl::StatusOr<TierFacts> facts(LeaderEpoch epoch, Offset from, Offset to) const;
  // The leader epochs of the local records [from, to), each with its first offset there.
  absl::StatusOr<std::map<Offset, LeaderEpoch>> epochs(LeaderEpoch epoch, Offset from,
                                                       Offset to) const;
  // The local records below it are the committed ones, and their transactions have ended. It also
  // counts those above the high watermark, if their leader epochs are those of the manifest.
  Offset shared_end(const Manifest& manifest) const;
  // A job that began in `epoch` has just found the unconfirmed records below `end` in the store.
  void confirm(LeaderEpoch epoch, Offset end) const;
  // Answers TierWork::lacks_producers_below with the snapshot of an object that ends there or
  // later.
  absl::Status inherit_producers(Offset below, std::string_view snapshot) const;
  // The replica refuses writes while this is set (S90).
  void set_store_ahead(bool is_ahead) const;
  // Something has been read from the store for this partition.
  void wake_consumers() const;

 private:
  std::shared_ptr<partition::Partition> replica_;
};

}  // namespace barnabas::tier
