#include "broker/mirror/replica/mirror_target.h"

#include <algorithm>

#include "broker/mirror/replica/reversal.h"
#include "broker/partition/shell/locked_replica.h"

namespace barnabas::mirror {
namespace {

// Why no copied batch can be appended now; empty: one can.
std::string copy_obstacle(const partition::LockedReplica& parts) REQUIRES(parts.mutex) {
  std::string message;
  const kafka::ErrorCode error =
      parts.appender.refusal(metadata::Writer::kCopier, /*acks=*/-1, message);
  if (error != kafka::ErrorCode::kNone) {
    return message.empty() ? std::string(kafka::error_name(error)) : message;
  }
  // A crash could bring back the log that a reversal has emptied.
  if (parts.flush.restart_pending()) return "the emptied log is not on disk yet";
  const std::atomic<int64_t>* const room = parts.context.environment.disk_room;
  if (room != nullptr && room->load(std::memory_order_relaxed) <= 0) {
    return "the disk is below log.dirs.free.min.bytes";
  }
  return "";
}

absl::Status append_copied(partition::LockedReplica& parts, std::string_view batches,
                           partition::Outcome& outcome) REQUIRES(parts.mutex) {
  if (const std::string why = copy_obstacle(parts); !why.empty())
    return absl::UnavailableError(why);
  if (absl::Status known = parts.producers.ensure_rebuilt(); !known.ok()) {
    parts.replica.log_failed(known, "reading what producers wrote", outcome);
    return known;
  }
  Offset end;
  const partition::ProduceResult answer = parts.appender.write(batches, end, outcome);
  if (answer.error != kafka::ErrorCode::kNone) return absl::UnavailableError(answer.message);
  const auto bytes = static_cast<int64_t>(batches.size());
  if (std::atomic<int64_t>* const room = parts.context.environment.disk_room) {
    room->fetch_sub(bytes, std::memory_order_relaxed);
  }
  int64_t records = 0;
  for (kafka::BatchStream stream(batches); const auto batch = stream.next();) {
    if (!batch->control()) records += std::max(batch->record_count(), 0);
  }
  parts.traffic.records_in.add(records);
  parts.traffic.bytes_in.add(bytes);
  return absl::OkStatus();
}

bool copies_in(const partition::Replica& replica, LeaderEpoch epoch) {
  return replica.check_epoch(epoch) == kafka::ErrorCode::kNone && replica.write_policy().is_copy;
}

}  // namespace

std::optional<CopyPosition> MirrorTarget::position() const {
  const partition::LockedReplica& parts = replica_->locked();
  MutexLock lock(parts.mutex);
  const partition::Replica& replica = parts.replica;
  const partition::PartitionCore& core = replica.core();
  if (replica.is_out_of_service() || !core.leading() || !core.state().mirror) return std::nullopt;
  const storage::Log& log = replica.log();
  CopyPosition position{.mirror = core.state().mirror,
                        .leader_epoch = core.leader_epoch(),
                        .log_start = replica.log_start(),
                        .high_watermark = core.high_watermark(),
                        .end = log.end(),
                        .open_transactions = parts.producers.state().transactions().open_count(),
                        .compacted = replica.settings().compacted,
                        .delete_retention_ms = replica.settings().delete_retention_ms};
  if (position.mirror->is_promoted()) {
    const LeaderEpoch last_copied{position.mirror->promoted_epoch.value() - 1};
    position.end = std::max(log.epoch_end(last_copied).end, log.local_start());
  } else {
    position.obstacle = copy_obstacle(parts);
    position.conflict = partition::with_history(log, [&](const partition::LogHistory& history) {
      return reversal_of(history, *position.mirror).conflict;
    });
  }
  position.last_epoch = log.epoch_before(position.end);
  return position;
}

absl::Status MirrorTarget::append(LeaderEpoch epoch, Offset at, std::string_view batches) const {
  partition::LockedReplica& parts = replica_->locked();
  partition::ReplicaStep step(parts);
  if (!copies_in(parts.replica, epoch) || parts.replica.log().end() != at) {
    return absl::AbortedError("the partition has changed");
  }
  absl::Status status = append_copied(parts, batches, step.outcome);
  parts.after_step(step.outcome);
  return status;
}

absl::StatusOr<Buffer> MirrorTarget::read_batch_before(Offset end) const {
  return replica_->read_log(advance(end, int64_t{-1}), /*max_bytes=*/1, end);
}

void MirrorTarget::follow_start(LeaderEpoch epoch, Offset start) const {
  partition::LockedReplica& parts = replica_->locked();
  partition::ReplicaStep step(parts);
  if (!copies_in(parts.replica, epoch)) return;
  parts.log_start.trim(std::min(start, parts.replica.core().high_watermark()));
  parts.after_step(step.outcome);
}

}  // namespace barnabas::mirror
