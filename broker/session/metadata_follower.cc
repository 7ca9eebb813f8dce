#include "broker/session/metadata_follower.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "common/probe.h"
#include "common/status.h"
#include "metadata/newer_records.h"
#include "proto/session.pb.h"

namespace barnabas::broker {
namespace {

// A lagging controller must hold its feed until it catches up (S8). This guards against a bug.
bool is_older_image(LogIndex index, LogIndex applied) {
  INJECTED_BUG("broker: applies an older image", return false);
  return index < applied;
}

}  // namespace

void MetadataFollower::with_image(absl::FunctionRef<void(const metadata::Image&)> read) const {
  read(*published_.get());
}

void MetadataFollower::publish() {
  if (replacements_.empty() && !replacements_.is_fenced()) return published_.set(image_);
  replacements_.image_changed(image_);
  amended_ = replacements_.for_replicas(image_);
  published_.set(replacements_.for_clients(image_));
}

metadata::Delta MetadataFollower::learn(BrokerId self, const proto::LeaderCheckAnswer& answer) {
  metadata::Delta resigned = replacements_.learn(image_, self, answer);
  publish();
  return resigned;
}

void MetadataFollower::attached() {
  begin_stream();
  replacements_.attached();
  publish();
}

void MetadataFollower::begin_stream() {
  snapshot_.clear();
  snapshot_.shrink_to_fit();
  snapshot_index_ = LogIndex{0};
}

absl::StatusOr<std::optional<metadata::Delta>> MetadataFollower::apply(
    const proto::ImageChunk& chunk) {
  const LogIndex index{chunk.index()};
  if (is_older_image(index, applied())) {
    reached("broker: an older image was refused");
    return absl::FailedPreconditionError(
        absl::StrCat("the controller sends a snapshot of index ", index.value(),
                     ", but this broker has applied ", applied().value()));
  }
  if (!snapshot_.empty() && index != snapshot_index_) {
    return absl::InvalidArgumentError("chunks of two snapshots are mixed");
  }
  if (snapshot_.size() + chunk.bytes().size() > kMaxSnapshotBytes) {
    return absl::ResourceExhaustedError(
        absl::StrCat("a metadata snapshot is larger than ", kMaxSnapshotBytes, " bytes"));
  }
  snapshot_index_ = index;
  snapshot_ += chunk.bytes();
  if (!chunk.last()) return std::optional<metadata::Delta>();

  proto::Image message;
  const bool parsed = message.ParseFromString(snapshot_);
  begin_stream();
  if (!parsed || message.index() != index.value()) {
    return absl::InvalidArgumentError("a metadata snapshot does not decode");
  }
  RETURN_IF_ERROR(metadata::check_supported(message.records()));
  metadata::Image fresh = metadata::Image::from_proto(message);
  std::swap(image_, fresh);
  publish();
  metadata::Delta delta;
  delta.index = index;
  delta.whole = true;
  for (const auto& [name, topic] : fresh.topics_by_name()) {
    if (image().topic(topic) == nullptr) delta.missed_topics.emplace(topic, name);
  }
  return std::optional<metadata::Delta>(std::move(delta));
}

absl::StatusOr<std::optional<metadata::Delta>> MetadataFollower::apply(
    const proto::Committed& committed) {
  const LogIndex index{committed.index()};
  if (!snapshot_.empty()) {
    return absl::InvalidArgumentError("a metadata entry arrived before the snapshot was complete");
  }
  // A decision may arrive twice when the stream changes.
  if (index <= applied()) return std::optional<metadata::Delta>();
  RETURN_IF_ERROR(metadata::check_supported(committed.decision().records()));
  metadata::Delta delta;
  delta.index = index;
  if (committed.has_decision()) {
    delta = image_.apply(index, committed.decision());
  } else {
    image_.advance_to(index);
  }
  publish();
  return std::optional<metadata::Delta>(std::move(delta));
}

}  // namespace barnabas::broker
