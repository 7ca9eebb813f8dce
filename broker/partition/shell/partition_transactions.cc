// The part of PartitionShell that serves transactions.

#include <utility>

#include "broker/partition/shell/partition_shell.h"

namespace barnabas::partition {

using kafka::ErrorCode;

TransactionGuard PartitionShell::guard_transaction(ProducerId producer, ProducerEpoch epoch) {
  {
    MutexLock lock(parts_.mutex);
    if (!parts_.appender.must_take_over()) return parts_.appender.guard(producer, epoch);
  }
  ReplicaStep step(parts_);
  const std::optional<ProduceResult> failed =
      parts_.appender.take_over(/*for_write=*/true, step.outcome);
  if (parts_.replica.has_log()) parts_.after_step(step.outcome);
  if (failed.has_value()) return {.error = failed->error};
  return parts_.appender.guard(producer, epoch);
}

std::optional<ProduceResult> PartitionShell::append_marker(const MarkerArgs& args, Instant deadline,
                                                           Executor& loop, ProduceDone done) {
  ReplicaStep step(parts_);
  std::optional<ProduceResult> answer =
      parts_.appender.append_marker(args, deadline, loop, done, step.outcome);
  if (parts_.replica.has_log()) parts_.after_step(step.outcome);
  return answer;
}

ErrorCode PartitionShell::check_guard(const TransactionGuard& guard) {
  MutexLock lock(parts_.mutex);
  const std::optional<ProduceResult> rejected = parts_.appender.reject(guard);
  return rejected.has_value() ? rejected->error : ErrorCode::kNone;
}

ErrorCode PartitionShell::check_marker(const MarkerArgs& args) {
  MutexLock lock(parts_.mutex);
  const std::optional<ProduceResult> rejected = parts_.appender.reject(args);
  return rejected.has_value() ? rejected->error : ErrorCode::kNone;
}

ActiveProducers PartitionShell::describe_producers() {
  MutexLock lock(parts_.mutex);
  if (parts_.replica.is_out_of_service()) return {.error = parts_.replica.out_of_service_error()};
  // S58: no coordinator here knows the source's transactions, so tools would take them for hanging.
  if (parts_.replica.write_policy().is_copy) return {};
  return {.producers = parts_.producers.state().describe()};
}

Offset PartitionShell::all_compacted_to() const {
  if (!parts_.replica.has_log()) return Offset{0};
  const Offset own = parts_.replica.log().compaction().compacted_to();
  return parts_.replica.core().leading() ? parts_.replica.core().lowest_compacted_to(own)
                                         : std::min(own, parts_.follower.all_compacted_to());
}

}  // namespace barnabas::partition
