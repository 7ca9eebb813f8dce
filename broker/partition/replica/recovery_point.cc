#include "broker/partition/replica/recovery_point.h"

#include "common/status.h"
#include "kafka/records/batch.h"

namespace barnabas::partition {

CheckpointView RecoveryPoint::checkpoint(bool restart_pending) {
  CheckpointView out;
  out.high_watermark = replica_.core().high_watermark();
  out.lineage = replica_.core().lineage();
  out.local_start = log().local_start();
  // Truncation within a lineage stops at the high watermark, so the log below it is never
  // rewritten, as a recovery point requires.
  out.recovery_point = std::min(replica_.core().high_watermark(), log().file_synced_end());
  // A crash during a log restart may leave any part of the old log.
  if (restart_pending) out.recovery_point = std::min(out.recovery_point, promised_);
  if (!replica_.require(out.recovery_point <= log().durable_end(),
                        "the recovery point is above the durable end (S17)")) {
    out.recovery_point = log().durable_end();
  }
  out.valid = true;
  raise(out.recovery_point);
  return out;
}

absl::Status RecoveryPoint::lower_for_truncation(Offset to) {
  if (to >= std::max(promised_, promised_start_)) return absl::OkStatus();
  const Offset end = begin_of_batch(to);
  if (RecoveryPoints* points = replica_.environment().recovery_points; points != nullptr) {
    RETURN_IF_ERROR(points->lower(replica_.context().topic, replica_.context().id.index, end));
  }
  promised_ = std::min(promised_, end);
  promised_start_ = std::min(promised_start_, end);
  return absl::OkStatus();
}

absl::Status RecoveryPoint::lower_for_restart(Offset at) {
  // A crash during the restart may leave any part of the old log.
  const Offset least = std::min(log().local_start(), at);
  RecoveryPoints* points = replica_.environment().recovery_points;
  if (points != nullptr &&
      (promised_ > least || at < std::max(log().local_start(), promised_start_))) {
    RETURN_IF_ERROR(points->lower(replica_.context().topic, replica_.context().id.index, least));
    promised_ = std::min(promised_, least);
    promised_start_ = std::min(promised_start_, least);
  }
  return absl::OkStatus();
}

// The base offset of the batch that holds `at`. Truncation removes that whole batch.
Offset RecoveryPoint::begin_of_batch(Offset at) const {
  const absl::StatusOr<Buffer> bytes = log().read(at, 1, log().end(), /*at_least_one=*/true);
  if (!bytes.ok()) return log().local_start();
  const absl::StatusOr<kafka::BatchView> batch = kafka::BatchView::parse(bytes->view());
  return batch.ok() ? std::min(at, batch->base_offset()) : log().local_start();
}

}  // namespace barnabas::partition
