// PartitionShell: retention, DeleteRecords and compaction.

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/partition/compaction_job.h"
#include "broker/partition/partition_shell.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::partition {

void PartitionShell::look_at_retention() {
  Outcome outcome;
  {
    MutexLock lock(mutex_);
    if (replica_.in_trouble()) return;
    log_start_.look_at_retention(outcome);
    settle(outcome);
  }
  carry_out(std::move(outcome));
}

std::optional<Offset> PartitionShell::start_due() const {
  MutexLock lock(mutex_);
  return log_start_.due();
}

void PartitionShell::move_log_start(Offset to) {
  Outcome outcome;
  {
    MutexLock lock(mutex_);
    if (!log_start_.move(to, outcome)) return;
    settle(outcome);
  }
  carry_out(std::move(outcome));
}

std::optional<DeleteRecordsAnswer> PartitionShell::delete_records(Offset to, Instant deadline,
                                                                  Executor& loop,
                                                                  DeleteRecordsDone done) {
  Outcome outcome;
  {
    MutexLock lock(mutex_);
    if (auto error = log_start_.delete_records(to, deadline, loop, std::move(done))) return error;
    settle(outcome);
  }
  carry_out(std::move(outcome));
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
  Outcome outcome;
  {
    MutexLock lock(mutex_);
    if (!replica_.has_log()) return;
    log_start_.fail_due(replica_.clock().now(), outcome);
  }
  carry_out(std::move(outcome));
}

// ---- Compaction ----

void PartitionShell::compact(storage::Disk& disk, size_t keys_bytes_max,
                             absl::FunctionRef<bool()> stopped, uint64_t& io_bytes) {
  Outcome outcome;
  std::optional<CompactionJob> job;
  {
    MutexLock lock(mutex_);
    job = CompactionJob::plan(replica_, producers_, all_compacted_to(), outcome);
    settle(outcome);
  }
  carry_out(std::move(outcome));
  if (!job.has_value()) return;
  io_bytes += job->io_bytes();
  const auto replace = [&](const storage::ClosedSegment& segment) {
    MutexLock lock(mutex_);
    return job->replace_segment(replica_, segment);
  };
  const auto result = job->run(context_, disk, keys_bytes_max, replace, stopped);
  if (result.ok()) {
    if (result->compacted_to == kNoOffset) return;
    MutexLock lock(mutex_);
    return job->succeeded(replica_, producers_, *result);
  }
  Outcome failure;
  {
    MutexLock lock(mutex_);
    if (!job->failed(replica_, result.status(), failure)) return;
    settle(failure);
  }
  carry_out(std::move(failure));
}

}  // namespace barnabas::partition
