// The part of LeaderAppender that guards transactional batches and appends markers.

#include <algorithm>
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
  if (replica_.transactions_enabled()) return std::nullopt;
  return failed_produce(ErrorCode::kKafkaStorageError,
                        "this broker has not recorded the level for transactions on its disk yet");
}

TransactionGuard LeaderAppender::guard(ProducerId producer, ProducerEpoch epoch) const {
  TransactionGuard guard = producers_.state().guard(producer, epoch);
  if (const auto error = reject_transactions(metadata::Writer::kProducer))
    guard.error = error->error;
  if (guard.error != ErrorCode::kNone) return guard;
  guard.leader_epoch = core_.leader_epoch();
  guard.log_end = log().end();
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

bool LeaderAppender::precedes_undelete(Offset offset) const {
  INJECTED_BUG("transactions: an undelete leaves transactions open", return false);
  const LeaderEpoch undeleted = core_.state().undeleted_epoch;
  if (core_.leader_epoch() == undeleted) return true;  // the first leader has appended nothing yet
  // An offset below the log's start is no newer than the first record.
  const LeaderEpoch epoch = log().epoch_before(std::max(offset, log().local_start()).next());
  return epoch != kNoLeaderEpoch && epoch < undeleted;
}

// S72. Coordinators write no marker to a deleted topic, so these transactions would hold back
// read_committed consumers forever. Each leader checks, because the markers may be truncated.
std::optional<ProduceResult> LeaderAppender::abort_interrupted(Outcome& outcome) {
  if (replica_.is_out_of_service() || producers_.lacks_batches_below() != kNoOffset) {
    return std::nullopt;
  }
  if (const absl::Status known = producers_.ensure_rebuilt(); !known.ok()) {
    return failed_produce(ErrorCode::kKafkaStorageError, std::string(known.message()));
  }
  const int64_t now_ms = replica_.clock().wall().time_since_epoch().count();
  std::string markers;
  for (const ActiveProducer& producer : producers_.state().describe()) {
    if (producer.transaction_start == kNoOffset || !precedes_undelete(producer.transaction_start)) {
      continue;
    }
    markers += kafka::marker_batch(
        {producer.id, producer.epoch, /*commit=*/false, producer.coordinator_epoch}, now_ms);
  }
  if (!markers.empty()) {
    Offset end;
    ProduceResult answer = write(markers, end, outcome);
    if (answer.error != ErrorCode::kNone) return answer;
  }
  interrupted_aborted_in_ = core_.leader_epoch();
  return std::nullopt;
}

}  // namespace barnabas::partition
