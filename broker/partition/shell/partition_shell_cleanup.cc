// PartitionShell: ticks, retention, DeleteRecords and compaction.

#include <glog/logging.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/partition/shell/compaction_job.h"
#include "broker/partition/shell/partition_shell.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::partition {

// ---- Ticks ----

void PartitionShell::tick() {
  std::vector<storage::DeletedFile> deleted;
  {
    ReplicaStep step(parts_);
    if (parts_.replica.is_out_of_service()) return;
    const Instant now = parts_.replica.clock().now();
    deleted = parts_.replica.tick(now, step.outcome);
    if (const absl::Status status = parts_.producers.tick(); !status.ok()) {
      parts_.replica.log_failed(status, "starting a new segment", step.outcome);
    }
    parts_.read_repaired(step.outcome);
    parts_.follower.tick(step.outcome);
    // Timers normally expire these requests, but a stopped loop never fires its timers.
    parts_.appender.fail_due(now, step.outcome);
    parts_.log_start.tick(now, step.outcome);
    // In `replicated` mode no request waits for the disk, so the tick triggers the flush.
    if (parts_.flush.unflushed_bytes() > 0) step.outcome.dirty = true;
    parts_.after_step(step.outcome);
    parts_.take_over(step.outcome);
  }
  for (const storage::DeletedFile& file : deleted) remove(file);
}

bool PartitionShell::tick_active() {
  tick();
  MutexLock lock(parts_.mutex);
  if (!parts_.replica.has_log()) return false;
  if (!parts_.replica.require(!parts_.activity.quiet(), "a quiet replica is ticked")) return true;
  parts_.activity.ticked(parts_.replica, parts_.has_upkeep_work());
  return !parts_.activity.quiet();
}

bool PartitionShell::quiet() const {
  MutexLock lock(parts_.mutex);
  return parts_.activity.quiet();
}

bool PartitionShell::remove_deleted() {
  std::vector<storage::DeletedFile> deleted;
  {
    MutexLock lock(parts_.mutex);
    if (parts_.replica.is_out_of_service()) return false;
    deleted = parts_.replica.take_deleted();
  }
  for (const storage::DeletedFile& file : deleted) remove(file);
  return !deleted.empty();
}

void PartitionShell::remove(const storage::DeletedFile& file) {
  const absl::Status status = file.remove();
  if (status.ok()) return;
  ReplicaStep step(parts_);
  if (parts_.replica.is_out_of_service()) return;
  parts_.replica.log_failed(status, "removing deleted files", step.outcome);
  parts_.after_step(step.outcome);
}

// ---- Retention ----

void PartitionShell::check_retention() {
  ReplicaStep step(parts_);
  if (parts_.replica.is_out_of_service()) return;
  parts_.log_start.check_retention(step.outcome);
  parts_.after_step(step.outcome);
}

std::optional<Offset> PartitionShell::start_due() {
  MutexLock lock(parts_.mutex);
  const std::optional<Offset> due = parts_.log_start.due();
  if (due.has_value()) parts_.recovery_point.promise_start(*due);
  return due;
}

void PartitionShell::move_log_start(Offset to) {
  ReplicaStep step(parts_);
  if (!parts_.log_start.move(to, step.outcome)) return;
  parts_.after_step(step.outcome);
}

std::optional<DeleteRecordsResult> PartitionShell::delete_records(Offset to, Instant deadline,
                                                                  Executor& loop,
                                                                  DeleteRecordsDone done) {
  {
    ReplicaStep step(parts_);
    if (auto error = parts_.log_start.delete_records(to, deadline, loop, std::move(done))) {
      return error;
    }
    parts_.after_step(step.outcome);
  }
  std::weak_ptr<Partition> weak = weak_from_this();
  loop.post([weak, &loop, deadline] {
    loop.at(deadline, [weak] {
      const std::shared_ptr<Partition> alive = weak.lock();
      if (alive != nullptr) static_cast<PartitionShell&>(*alive).delete_deadline_passed();
    });
  });
  return std::nullopt;
}

void PartitionShell::delete_deadline_passed() {
  ReplicaStep step(parts_);
  if (!parts_.replica.has_log()) return;
  parts_.log_start.fail_due(parts_.replica.clock().now(), step.outcome);
}

// ---- Compaction ----

bool PartitionShell::is_compacted() const {
  MutexLock lock(parts_.mutex);
  return parts_.replica.settings().compacted;
}

std::unique_ptr<CompactionJob> PartitionShell::plan_compaction(storage::Disk& disk,
                                                               size_t keys_bytes_max) {
  ReplicaStep step(parts_);
  std::unique_ptr<CompactionJob> job = CompactionJob::plan(
      parts_.replica, parts_.producers, all_compacted_to(), disk, keys_bytes_max, step.outcome);
  parts_.after_step(step.outcome);
  return job;
}

bool PartitionShell::continue_compaction(CompactionJob& job, uint64_t bytes) {
  const auto is_valid = [&] {
    MutexLock lock(parts_.mutex);
    return job.is_valid(parts_.replica);
  };
  const auto replace = [&](const storage::ClosedSegment& segment) {
    MutexLock lock(parts_.mutex);
    return job.replace_segment(parts_.replica, segment);
  };
  const auto deleted_below = [&] {
    MutexLock lock(parts_.mutex);
    return job.deleted_below(parts_.replica);
  };
  if (!is_valid()) {
    job.compactor().cancel();
    return false;
  }
  const auto stepped = job.compactor().step(bytes, replace, deleted_below);
  if (!stepped.ok()) {
    ReplicaStep step(parts_);
    if (job.failed(parts_.replica, stepped.status(), step.outcome)) parts_.after_step(step.outcome);
    return false;
  }
  if (!stepped->has_value()) return true;
  const storage::CompactionResult& result = **stepped;
  if (result.compacted_to == kNoOffset) return false;
  LOG(INFO) << parts_.context << " is compacted up to offset " << result.compacted_to << ": "
            << result.bytes_before << " bytes became " << result.bytes_after;
  ReplicaStep step(parts_);
  job.succeeded(parts_.replica, parts_.producers, result, step.outcome);
  parts_.after_step(step.outcome);
  return false;
}

}  // namespace barnabas::partition
