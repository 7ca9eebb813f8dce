// A replica, as a mirror's copier uses it. Thread-safe.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/mirror/replica/copy_position.h"
#include "broker/partition/replica/partition.h"

namespace barnabas::mirror {

class MirrorTarget {
 public:
  explicit MirrorTarget(std::shared_ptr<partition::Partition> replica)
      : replica_(std::move(replica)) {}

  const std::string& topic() const { return replica_->topic(); }
  // nullopt unless this replica leads a partition that a mirror copies or has copied.
  std::optional<CopyPosition> position() const;
  // Appends checked batches of the source, and changes only their leader epoch (S53). Fails unless
  // the partition is still mirrored, in `epoch`, and ends at `at`.
  absl::Status append(LeaderEpoch epoch, Offset at, std::string_view batches) const;
  absl::StatusOr<Buffer> read_batch_before(Offset end) const;
  // Deletes the records below the source's log start offset, once they are committed.
  void follow_start(LeaderEpoch epoch, Offset start) const;

 private:
  std::shared_ptr<partition::Partition> replica_;
};

}  // namespace barnabas::mirror
