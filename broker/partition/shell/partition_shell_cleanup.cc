// PartitionShell: ticks, retention, DeleteRecords and compaction.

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
    Step step(*this);
    if (replica_.is_out_of_service()) return;
    const Instant now = replica_.clock().now();
    deleted = replica_.tick(now, step.outcome);
    if (const absl::Status status = producers_.tick(); !status.ok()) {
      replica_.log_failed(status, "starting a new segment", step.outcome);
    }
    read_repaired(step.outcome);
    follower_.tick(step.outcome);
    // Timers normally expire these requests, but a stopped loop never fires its timers.
    appender_.fail_due(now, step.outcome);
    log_start_.tick(now, step.outcome);
    // In `replicated` mode no request waits for the disk, so the tick triggers the flush.
    if (flush_.unflushed_bytes() > 0) step.outcome.dirty = true;
    settle(step.outcome);
    end_copy(step.outcome);
  }
  for (const storage::DeletedFile& file : deleted) remove(file);
}

bool PartitionShell::tick_active() {
  tick();
  MutexLock lock(mutex_);
  if (!replica_.has_log()) return false;
  CHECK(!activity_.quiet());
  activity_.ticked(replica_, has_upkeep_work());
  return !activity_.quiet();
}

bool PartitionShell::quiet() const {
  MutexLock lock(mutex_);
  return activity_.quiet();
}

bool PartitionShell::has_upkeep_work() const {
  return replica_.is_out_of_service() || replica_.core().needs_ticks(replica_.log_view()) ||
         flush_.unflushed_bytes() > 0 || replica_.log().has_deletions() ||
         log_start_.due().has_value();
}

bool PartitionShell::remove_deleted() {
  std::vector<storage::DeletedFile> deleted;
  {
    MutexLock lock(mutex_);
    if (replica_.is_out_of_service()) return false;
    deleted = replica_.take_deleted();
  }
  for (const storage::DeletedFile& file : deleted) remove(file);
  return !deleted.empty();
}

void PartitionShell::remove(const storage::DeletedFile& file) {
  const absl::Status status = file.remove();
  if (status.ok()) return;
  Step step(*this);
  if (replica_.is_out_of_service()) return;
  replica_.log_failed(status, "removing deleted files", step.outcome);
  settle(step.outcome);
}

// ---- Retention ----

void PartitionShell::look_at_retention() {
  Step step(*this);
  if (replica_.is_out_of_service()) return;
  log_start_.look_at_retention(step.outcome);
  settle(step.outcome);
}

std::optional<Offset> PartitionShell::start_due() {
  MutexLock lock(mutex_);
  const std::optional<Offset> due = log_start_.due();
  if (due.has_value()) recovery_point_.promise_start(*due);
  return due;
}

void PartitionShell::move_log_start(Offset to) {
  Step step(*this);
  if (!log_start_.move(to, step.outcome)) return;
  settle(step.outcome);
}

std::optional<DeleteRecordsAnswer> PartitionShell::delete_records(Offset to, Instant deadline,
                                                                  Executor& loop,
                                                                  DeleteRecordsDone done) {
  {
    Step step(*this);
    if (auto error = log_start_.delete_records(to, deadline, loop, std::move(done), step.outcome)) {
      return error;
    }
    settle(step.outcome);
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
  Step step(*this);
  if (!replica_.has_log()) return;
  log_start_.fail_due(replica_.clock().now(), step.outcome);
}

// ---- Compaction ----

bool PartitionShell::is_compacted() const {
  MutexLock lock(mutex_);
  return replica_.settings().compacted;
}

void PartitionShell::compact(storage::Disk& disk, size_t keys_bytes_max,
                             absl::FunctionRef<bool()> stopped, uint64_t& io_bytes) {
  std::optional<CompactionJob> job;
  {
    Step step(*this);
    job = CompactionJob::plan(replica_, producers_, all_compacted_to(), step.outcome);
    settle(step.outcome);
  }
  if (!job.has_value()) return;
  io_bytes += job->io_bytes();
  const auto replace = [&](const storage::ClosedSegment& segment) {
    MutexLock lock(mutex_);
    return job->replace_segment(replica_, segment);
  };
  const auto result = job->run(context_, disk, keys_bytes_max, replace, stopped);
  if (result.ok() && result->compacted_to == kNoOffset) return;
  Step step(*this);
  if (result.ok()) {
    job->succeeded(replica_, producers_, *result);
  } else if (!job->failed(replica_, result.status(), step.outcome)) {
    return;
  }
  settle(step.outcome);
}

}  // namespace barnabas::partition
