#include "broker/partition/producer_tracker.h"

#include <glog/logging.h>

#include <chrono>

#include "broker/partition/producers/producer_recovery.h"

namespace barnabas::partition {

ProducerTracker::ProducerTracker(const Replica& replica)
    : replica_(replica),
      producers_(static_cast<size_t>(replica.surroundings().producers_max)),
      snapshot_base_(log().active_segment_base()),
      snapshot_at_(log().end()) {}

absl::Status ProducerTracker::rebuild() {
  snapshot_base_ = log().active_segment_base();
  const absl::Status rebuilt = recover_producers(log(), replica_.clock().wall(), producers_);
  producers_owed_ = !rebuilt.ok();
  return rebuilt;
}

void ProducerTracker::expire() {
  producers_.expire(replica_.clock().wall(), std::chrono::duration_cast<std::chrono::milliseconds>(
                                                 replica_.surroundings().producer_expiry));
}

uint64_t ProducerTracker::appended(std::string_view batches, Offset first, bool copied) {
  CHECK(!producers_owed_) << "append without producer state";
  uint64_t bytes = 0;
  const Offset active = log().active_segment_base();
  kafka::BatchStream stream(batches);
  Offset at = first;
  while (std::optional<kafka::BatchView> batch = stream.next()) {
    if (at >= log().end()) break;  // left for the next fetch
    // A snapshot belongs to the beginning of a segment: the state before its first batch.
    if (active != snapshot_base_ && at >= active) snapshot(at);
    producers_.apply(*batch, at, replica_.clock().wall());
    // Of what is copied the first batch may begin before this log's end.
    at = copied ? batch->next_offset() : advance(at, int64_t{batch->last_offset_delta()} + 1);
    bytes += batch->size();
  }
  snapshot_base_ = active;
  return bytes;
}

void ProducerTracker::log_restarted() {
  producers_.clear();
  snapshot_base_ = log().active_segment_base();
}

void ProducerTracker::before_log_start_moves(Offset to) {
  // Else a restart would know producers no further than the records that are left.
  if (producers_.size() > 0 && to > newest_snapshot_) snapshot(log().end());
}

void ProducerTracker::before_close() {
  if (log().end() != snapshot_at_ || producers_.size() > 0) snapshot(log().end());
}

void ProducerTracker::at_checkpoint(uint64_t appended_bytes) {
  CHECK_GE(appended_bytes, snapshot_bytes_);
  // Lets the next start read less of the log.
  constexpr uint64_t kSnapshotEvery = uint64_t{64} << 20;
  if (replica_.in_trouble() || appended_bytes - snapshot_bytes_ < kSnapshotEvery) return;
  snapshot_bytes_ = appended_bytes;
  snapshot(log().end());
}

void ProducerTracker::snapshot(Offset at) {
  if (producers_owed_) return;
  snapshot_base_ = log().active_segment_base();
  snapshot_at_ = newest_snapshot_ = at;
  // It only saves time at the next start, so a failure is no more than news.
  if (absl::Status status =
          log().write_snapshot(at, producers_.snapshot(), replica_.core().high_watermark());
      !status.ok()) {
    LOG(WARNING) << replica_.context() << ": writing a producer snapshot: " << status.message();
  }
}

}  // namespace barnabas::partition
