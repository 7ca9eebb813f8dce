// The broker's copy of the image, built from a snapshot and the later decisions in order. Its index
// never decreases (S8).
//
//   ImageChunk* (last) -> the image is replaced as a whole     Committed -> one decision is applied
//
// An older snapshot or a malformed stream returns an error, and the caller drops the stream and
// attaches again. One loop owns the image, and publishes an immutable copy after each change. Other
// threads read those copies, so the loop never waits for a reader. The copies show the
// leaderships that the broker has lost beyond its image (replacements.h).

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <optional>
#include <string>

#include "broker/session/replacements.h"
#include "common/published.h"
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
  const metadata::Image& image() const { return image_; }
  // The image on which the replicas act. Either object lives as long as this one.
  const metadata::Image& acting_image() const { return replacements_.empty() ? image_ : amended_; }
  const Replacements& replacements() const { return replacements_; }
  // See Replacements.
  metadata::Delta learn(BrokerId self, const proto::LeaderCheckAnswer& answer);
  void attached();
  LogIndex applied() const { return image().index(); }
  // Discards any partial snapshot from the previous stream.
  void begin_stream();
  // Returns the change; nullopt: more chunks will follow, or the decision was already applied.
  absl::StatusOr<std::optional<metadata::Delta>> apply(const proto::ImageChunk& chunk);
  absl::StatusOr<std::optional<metadata::Delta>> apply(const proto::Committed& committed);

 private:
  void publish();

  metadata::Image image_;
  Replacements replacements_;
  metadata::Image amended_;
  Published<metadata::Image> published_;
  std::string snapshot_;
  LogIndex snapshot_index_{0};
};

}  // namespace barnabas::broker
