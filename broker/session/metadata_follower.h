// The broker's copy of the image, built from a snapshot and the later decisions in order. Its index
// never decreases (S8).
//
//   ImageChunk* (last) -> the image is replaced as a whole     Committed -> one decision is applied
//
// An older snapshot or a malformed stream returns an error, and the caller drops the stream and
// attaches again. Written on one loop; read from any thread under a reader lock that is held for
// one lookup at a time. On the loop, image() needs no lock, because only that loop writes.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <optional>
#include <string>

#include "common/shared_mutex.h"
#include "metadata/image.h"

namespace barnabas::proto {
class Committed;
class ImageChunk;
}  // namespace barnabas::proto

namespace barnabas::broker {

class MetadataFollower {
 public:
  // A sanity limit: larger snapshots are rejected.
  static constexpr size_t kMaxSnapshotBytes = size_t{2} << 30;

  void with_image(absl::FunctionRef<void(const metadata::Image&)> read) const;

  // ---- On the loop ----
  const metadata::Image& image() const NO_THREAD_SAFETY_ANALYSIS { return image_; }
  LogIndex applied() const { return image().index(); }
  // Discards any partial snapshot from the previous stream.
  void begin_stream();
  // Returns the change; nullopt: more chunks will follow, or the decision was already applied.
  absl::StatusOr<std::optional<metadata::Delta>> apply(const proto::ImageChunk& chunk);
  absl::StatusOr<std::optional<metadata::Delta>> apply(const proto::Committed& committed);

 private:
  mutable SharedMutex mutex_;
  metadata::Image image_ GUARDED_BY(mutex_);  // written on the loop alone
  std::string snapshot_;
  LogIndex snapshot_index_{0};
};

}  // namespace barnabas::broker
