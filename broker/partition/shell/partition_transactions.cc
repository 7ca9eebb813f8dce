// The part of PartitionShell that serves transactions.

#include <utility>

#include "broker/partition/shell/partition_shell.h"

namespace barnabas::partition {

using kafka::ErrorCode;

TransactionGuard PartitionShell::guard_transaction(ProducerId producer, ProducerEpoch epoch) {
  {
    MutexLock lock(mutex_);
    if (!appender_.must_end_copy()) return appender_.guard(producer, epoch);
  }
  Step step(*this);
  const std::optional<ProduceAnswer> failed = appender_.end_copy(/*for_write=*/true, step.outcome);
  if (replica_.has_log()) settle(step.outcome);
  if (failed.has_value()) return {.error = failed->error};
  return appender_.guard(producer, epoch);
}

std::optional<ProduceAnswer> PartitionShell::produce_transactional(const Buffer& records,
                                                                   const TransactionGuard& guard,
                                                                   int16_t acks, Instant deadline,
                                                                   Executor& loop,
                                                                   ProduceDone done) {
  WorkAllowance unlimited;
  return produce_within(unlimited, records, nullptr, &guard, acks, deadline, loop, std::move(done));
}

std::optional<ProduceAnswer> PartitionShell::append_marker(const MarkerArgs& args, Instant deadline,
                                                           Executor& loop, ProduceDone done) {
  Step step(*this);
  std::optional<ProduceAnswer> answer =
      appender_.append_marker(args, deadline, loop, done, step.outcome);
  if (replica_.has_log()) settle(step.outcome);
  return answer;
}

ErrorCode PartitionShell::check_guard(const TransactionGuard& guard) {
  MutexLock lock(mutex_);
  const std::optional<ProduceAnswer> rejected = appender_.reject(guard);
  return rejected.has_value() ? rejected->error : ErrorCode::kNone;
}

ErrorCode PartitionShell::check_marker(const MarkerArgs& args) {
  MutexLock lock(mutex_);
  const std::optional<ProduceAnswer> rejected = appender_.reject(args);
  return rejected.has_value() ? rejected->error : ErrorCode::kNone;
}

ActiveProducers PartitionShell::describe_producers() {
  MutexLock lock(mutex_);
  if (!replica_.has_log()) return {.error = ErrorCode::kUnknownTopicOrPartition};
  if (replica_.is_out_of_service()) return {.error = ErrorCode::kKafkaStorageError};
  // S58: no coordinator here knows the source's transactions, so tools would take them for hanging.
  if (replica_.core().state().is_mirrored()) return {};
  return {.producers = producers_.state().describe()};
}

// Drops the snapshots first: after a crash they would hide the transactions that the patch adds.
void PartitionShell::patch_log(bool transactional,
                               absl::FunctionRef<absl::Status(storage::Log&)> use) {
  Step step(*this);
  if (replica_.is_out_of_service()) return;
  const bool affected = producers_.is_affected_by_patch(transactional);
  absl::Status status = affected ? replica_.log().snapshots().drop_all() : absl::OkStatus();
  if (status.ok()) status = use(replica_.log());
  if (!status.ok()) replica_.log_failed(status, "repairing", step.outcome);
  if (affected && !replica_.is_out_of_service()) {
    status = producers_.reread_transactions();
    if (!status.ok()) replica_.read_failed(status, "reading transactions", step.outcome);
    waiters_.wake_consumers(step.outcome);
  } else {
    read_repaired(step.outcome);
  }
  step.outcome.dirty = true;
  settle(step.outcome);
}

void PartitionShell::read_repaired(Outcome& outcome) {
  if (replica_.is_out_of_service()) return;
  const absl::StatusOr<bool> looked = producers_.read_repaired();
  if (!looked.ok()) replica_.read_failed(looked.status(), "reading transactions", outcome);
  // The last stable offset may have moved.
  if (looked.value_or(false)) waiters_.wake_consumers(outcome);
}

Offset PartitionShell::all_compacted_to() const {
  if (!replica_.has_log()) return Offset{0};
  const Offset own = replica_.log().compacted_to();
  return replica_.core().leading() ? replica_.core().lowest_compacted_to(own)
                                   : std::min(own, follower_.all_compacted_to());
}

}  // namespace barnabas::partition
