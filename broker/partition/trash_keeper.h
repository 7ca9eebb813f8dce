// Removes copies from a log directory's trash (trashed_copies.h): when their topic is purged, and
// earlier when the disk runs low (S73). Reports the lost copies that the metadata still counts on.
// Runs on the metadata loop.

#pragma once

#include <memory>
#include <vector>

#include "broker/partition/old_copies.h"
#include "broker/partition/replica_lifecycle.h"
#include "proto/session.pb.h"

namespace barnabas::partition {

class TrashKeeper {
 public:
  // Named limit: the disk runs low this far above log.dirs.free.min.bytes, or at a tenth of its
  // size if that is less. Writes can use that space while the copies are removed.
  static constexpr uint64_t kMaxMarginBytes = uint64_t{1} << 30;
  // The time for a removal to show in the free space.
  static constexpr Duration kDropEvery = std::chrono::seconds(3);
  static constexpr int kMaxReportedCopies = 10'000;  // in one heartbeat

  TrashKeeper(const PartitionsOptions& options, LogDirStorage& directory, ReplicaTable& table,
              ReplicaLifecycle& lifecycle, OldCopies& old_copies)
      : options_(options),
        directory_(directory),
        table_(table),
        lifecycle_(lifecycle),
        old_copies_(old_copies) {}

  // Call for each image. tick() reads `image` again.
  void image_changed(const metadata::Image& image, const metadata::Delta& delta);
  void tick(Instant now);
  void add_to(proto::Heartbeat& heartbeat) const;
  // The directory has gone offline.
  void abandon();

 private:
  void compare_with_image();
  void remove(const TopicPartition& id, const TrashedCopy& copy);
  // The space that the disk lacks to count as not low.
  uint64_t missing_bytes() const;
  void drop_oldest(uint64_t bytes);
  void report(const std::string& detail);

  const PartitionsOptions& options_;
  LogDirStorage& directory_;
  ReplicaTable& table_;
  ReplicaLifecycle& lifecycle_;
  OldCopies& old_copies_;
  const metadata::Image* image_ = nullptr;
  std::shared_ptr<const TrashedCopies::Copies> compared_;  // nullptr: the image has changed since
  std::vector<TopicPartition> unreported_;
  Instant drop_at_;
  bool has_dropped_ = false;       // since the disk ran low
  bool follows_recovery_ = false;  // until the first comparison after a quorum recovery
};

}  // namespace barnabas::partition
