#include "broker/partition/recovery_point.h"

#include "common/status.h"
#include "kafka/records/batch.h"

namespace barnabas::partition {

CheckpointView RecoveryPoint::checkpoint(bool restart_pending) {
  CheckpointView out;
  out.high_watermark = replica_.core().high_watermark();
  out.lineage = replica_.core().lineage();
  out.log_start = log().start();
  // Truncation within a lineage stops at the high watermark, so below it nothing will ever be
  // written anew: that is what a recovery point promises.
  out.recovery_point = std::min(replica_.core().high_watermark(), log().settled_end());
  // Of a log that begins anew a crash may leave any part of what was there before.
  if (restart_pending) out.recovery_point = std::min(out.recovery_point, promised_);
  out.valid = true;
  raise(out.recovery_point);
  return out;
}

absl::Status RecoveryPoint::lower_for_truncation(Offset to) {
  if (to >= std::max(promised_, promised_start_)) return absl::OkStatus();
  const Offset end = begin_of_batch(to);
  if (RecoveryPoints* points = replica_.surroundings().recovery_points; points != nullptr) {
    RETURN_IF_ERROR(points->lower(replica_.context().topic, replica_.context().id.index, end));
  }
  promised_ = std::min(promised_, end);
  promised_start_ = std::min(promised_start_, end);
  return absl::OkStatus();
}

absl::Status RecoveryPoint::lower_for_restart(Offset at) {
  // A crash in the middle may leave any part of what was there.
  const Offset least = std::min(log().start(), at);
  RecoveryPoints* points = replica_.surroundings().recovery_points;
  if (points != nullptr && (promised_ > least || at < std::max(log().start(), promised_start_))) {
    RETURN_IF_ERROR(points->lower(replica_.context().topic, replica_.context().id.index, least));
    promised_ = std::min(promised_, least);
    promised_start_ = std::min(promised_start_, least);
  }
  return absl::OkStatus();
}

// Of the batch that holds `at`, which goes as a whole.
Offset RecoveryPoint::begin_of_batch(Offset at) const {
  const absl::StatusOr<Buffer> bytes = log().read(at, 1, log().end(), /*at_least_one=*/true);
  if (!bytes.ok()) return log().start();
  const absl::StatusOr<kafka::BatchView> batch = kafka::BatchView::parse(bytes->view());
  return batch.ok() ? std::min(at, batch->base_offset()) : log().start();
}

}  // namespace barnabas::partition
