// The part of LeaderAppender that guards transactional batches and appends markers.

#include <string>
#include <utility>

#include "broker/partition/shell/leader_appender.h"
#include "common/probe.h"

namespace barnabas::partition {

using kafka::ErrorCode;

std::optional<ProduceResult> LeaderAppender::reject_transactions(metadata::Writer writer) const {
  const int16_t acks = writer == metadata::Writer::kCoordinator ? -1 : 0;
  std::string message;
  if (const ErrorCode error = refusal(writer, acks, message); error != ErrorCode::kNone) {
    return failed_produce(error, std::move(message));
  }
  return std::nullopt;
}

TransactionGuard LeaderAppender::guard(ProducerId producer, ProducerEpoch epoch) const {
  TransactionGuard guard = producers_.state().guard(producer, epoch);
  if (const auto error = reject_transactions(metadata::Writer::kProducer))
    guard.error = error->error;
  if (guard.error != ErrorCode::kNone) return guard;
  guard.leader_epoch = core_.leader_epoch();
  guard.log_end = log().end();
  // S85. The open transaction may have ended while the topic was in the trash. Its marker is then
  // still on its way, and the batch belongs to a later transaction.
  if (!guard.needs_verification) {
    guard.needs_verification = precedes_undelete(producers_.state().transaction_start(producer));
  }
  return guard;
}

std::optional<ProduceResult> LeaderAppender::reject(const TransactionGuard& guard) const {
  if (auto error = reject_transactions(metadata::Writer::kProducer)) return error;
  SequenceCheck check = producers_.state().check(guard);
  if (check.error != ErrorCode::kInvalidProducerEpoch &&
      guard.leader_epoch != core_.leader_epoch()) {
    return failed_produce(ErrorCode::kConcurrentTransactions,
                          "the leader epoch changed while the batch was being verified");
  }
  if (check.error == ErrorCode::kNone) return std::nullopt;
  return failed_produce(check.error, std::move(check.message));
}

std::optional<ProduceResult> LeaderAppender::reject(const MarkerArgs& args) const {
  if (auto error = reject_transactions(metadata::Writer::kCoordinator)) return error;
  // Only the leader that requested a transaction's verification knows its stamp.
  if (args.leader_epoch != kNoLeaderEpoch && args.leader_epoch != core_.leader_epoch()) {
    return failed_produce(ErrorCode::kNotLeaderOrFollower,
                          "the marker is for another leader epoch");
  }
  SequenceCheck check = producers_.state().check(args);
  if (check.error == ErrorCode::kNone) return std::nullopt;
  return failed_produce(check.error, std::move(check.message));
}

std::optional<ProduceResult> LeaderAppender::append_marker(const MarkerArgs& args, Instant deadline,
                                                           Executor& loop, ProduceDone& done,
                                                           Outcome& outcome) {
  if (!replica_.is_out_of_service()) {
    if (const absl::Status known = producers_.ensure_rebuilt(); !known.ok()) {
      replica_.log_failed(known, "reading what producers wrote", outcome);
      return failed_produce(ErrorCode::kKafkaStorageError, std::string(known.message()));
    }
  }
  if (auto answer = takeover_ == nullptr ? std::nullopt : takeover_->intercept(args)) return answer;
  if (auto error = take_over(/*for_write=*/true, outcome)) return error;
  if (auto error = reject(args)) return error;
  const int64_t now_ms = replica_.clock().wall().time_since_epoch().count();
  Offset end;
  ProduceResult answer = write(kafka::marker_batch(args.marker, now_ms), end, outcome);
  if (answer.error != ErrorCode::kNone) return answer;
  INJECTED_BUG("transactions: a marker is acknowledged before it is replicated", return answer);
  return acknowledge(std::move(answer), end, /*acks=*/-1, deadline, loop, done, outcome);
}

// An offset below the local log counts as old, because its leader epoch may be unknown.
bool LeaderAppender::precedes_undelete(Offset offset) const {
  INJECTED_BUG("transactions: a batch joins a transaction from before an undelete", return false);
  const LeaderEpoch undeleted = core_.state().undeleted_epoch;
  if (undeleted == LeaderEpoch{0}) return false;
  return offset < log().local_start() || log().epoch_before(offset.next()) < undeleted;
}

}  // namespace barnabas::partition
