#include "broker/partition/shell/leader_appender.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "common/refusals.h"

namespace barnabas::partition {

using kafka::ErrorCode;

namespace {

absl::StatusOr<storage::Appended> append_in_own_epoch(Replica& replica, std::string_view batches) {
  const WallTime now = replica.clock().wall();
  INJECTED_BUG("mirror: keeps the source's leader epochs", {
    if (replica.write_policy().is_copy) return replica.log().append_as_follower(batches, now);
  });
  return replica.log().append_as_leader(batches, replica.core().leader_epoch(), now);
}

// True once for each end of a leadership.
bool consume_leadership_ended(Effects& effects) {
  INJECTED_BUG("partition: a parked produce outlives its epoch", return false);
  return std::exchange(effects.leadership_ended, false);
}

}  // namespace

LeaderAppender::LeaderAppender(Replica& replica, ProducerTracker& producers, FlushProgress& flush,
                               FetchWaiters& waiters, Traffic& traffic)
    : replica_(replica),
      core_(replica.core()),
      producers_(producers),
      flush_(flush),
      waiters_(waiters),
      traffic_(traffic) {
  if (log().end() == Offset{0}) refused_.log_begins(replica_.clock().now());
}

std::optional<ProduceResult> LeaderAppender::reject_early(const Buffer& records, int16_t acks) {
  std::string message;
  const ErrorCode error = refusal(metadata::Writer::kProducer, acks, message);
  if (error == ErrorCode::kNone) return std::nullopt;
  const absl::StatusOr<kafka::BatchView> batch = kafka::BatchView::parse(records.view());
  if (batch.ok()) remember_refused(*batch, error);
  return failed_produce(error, std::move(message));
}

ErrorCode LeaderAppender::refusal(metadata::Writer writer, int16_t acks,
                                  std::string& message) const {
  if (!replica_.has_log()) return replica_.out_of_service_error();
  // A producer hears this from any replica, because no retry would help it.
  if (!replica_.write_policy().allows(writer) &&
      (writer == metadata::Writer::kProducer || core_.leading())) {
    message = replica_.write_policy().refusal;
    return ErrorCode::kPolicyViolation;
  }
  if (replica_.is_out_of_service()) {
    message = absl::StrCat("this replica is out of service: ", core_.trouble());
    return replica_.out_of_service_error();
  }
  if (!core_.leading()) return ErrorCode::kNotLeaderOrFollower;
  if (acks == -1 && !core_.enough_in_sync()) {
    reached("partition: too few in sync to accept anything");
    message = absl::StrCat(core_.in_sync_count(), " replicas are in sync, min.insync.replicas is ",
                           core_.min_in_sync());
    return ErrorCode::kNotEnoughReplicas;
  }
  if (flush_.unflushed_bytes() > replica_.environment().unflushed_bytes_max) {
    message = absl::StrCat("the disk is behind: ", flush_.unflushed_bytes(),
                           " bytes wait to be made durable, the limit is ",
                           replica_.environment().unflushed_bytes_max);
    return ErrorCode::kKafkaStorageError;
  }
  if (producers_.lacks_batches_below() != kNoOffset) {
    message = "the state of earlier producers is being read from remote storage";
    return ErrorCode::kKafkaStorageError;
  }
  // Retriable, because a deposed leader also finds its successor's objects.
  if (replica_.remote() != nullptr && replica_.remote()->is_store_ahead()) {
    message = "remote storage has newer records than the metadata knows; see barnabas status";
    return ErrorCode::kKafkaStorageError;
  }
  return ErrorCode::kNone;
}

void LeaderAppender::remember_refused(const kafka::BatchView& batch, ErrorCode error) {
  if (error == ErrorCode::kPolicyViolation) return;  // the producer does not retry it
  refused_.note(batch, error,
                must_take_over() ? std::nullopt : producers_.state().next_sequence(batch),
                replica_.clock().now());
}

ProduceResult LeaderAppender::failed_produce(ErrorCode error, std::string message) const {
  ProduceResult answer;
  answer.error = error;
  answer.message = std::move(message);
  if (error == ErrorCode::kNotLeaderOrFollower) answer.leader = replica_.hint();
  return answer;
}

std::optional<ProduceResult> LeaderAppender::append(const CheckedBatch& checked,
                                                    const TransactionGuard* guard,
                                                    std::string_view user, int16_t acks,
                                                    Instant deadline, Executor& loop,
                                                    ProduceDone& done, Outcome& outcome) {
  std::string message;
  const kafka::BatchView batch = checked.batch();
  if (ErrorCode error = refusal(metadata::Writer::kProducer, acks, message);
      error != ErrorCode::kNone) {
    remember_refused(batch, error);
    return failed_produce(error, std::move(message));
  }
  if (const absl::Status known = producers_.ensure_rebuilt(); !known.ok()) {
    replica_.log_failed(known, "reading what producers wrote", outcome);
    remember_refused(batch, ErrorCode::kKafkaStorageError);
    return failed_produce(ErrorCode::kKafkaStorageError, std::string(known.message()));
  }
  if (auto error = take_over(/*for_write=*/true, outcome)) {
    remember_refused(batch, error->error);
    return error;
  }
  std::optional<ProducedBatch> duplicate;
  if (auto error = reject_batch(batch, guard, user, duplicate)) return error;

  ProduceResult answer;
  Offset end;
  if (duplicate.has_value()) {
    reached("partition: a duplicate was recognised");
    answer.log_start = replica_.log_start();
    answer.base_offset = duplicate->first_offset();
    answer.log_append_time_ms = duplicate->timestamp_ms;
    end = duplicate->last_offset.next();
    INJECTED_BUG("partition: a duplicate is answered at once", return answer);
  } else {
    const bool takes_share = producers_.takes_share(batch, user);
    answer = write(checked.bytes, end, outcome);
    if (answer.error == ErrorCode::kKafkaStorageError) remember_refused(batch, answer.error);
    if (answer.error != ErrorCode::kNone) return answer;
    if (takes_share) producers_.note_new_producer(user);
    if (guard != nullptr) producers_.note_verified(*guard);
    traffic_.records_in.add(batch.record_count());
    traffic_.bytes_in.add(static_cast<int64_t>(checked.bytes.size()));
    if (checked.log_append_time) answer.log_append_time_ms = batch.max_timestamp();
  }
  return acknowledge(std::move(answer), end, acks, deadline, loop, done, outcome);
}

std::optional<ProduceResult> LeaderAppender::reject_batch(const kafka::BatchView& batch,
                                                          const TransactionGuard* guard,
                                                          std::string_view user,
                                                          std::optional<ProducedBatch>& duplicate) {
  const bool fits = guard == nullptr ? !batch.transactional()
                                     : batch.transactional() && batch.has_producer() &&
                                           batch.producer_id() == guard->producer &&
                                           batch.producer_epoch() == guard->epoch;
  if (!fits) {
    return failed_produce(ErrorCode::kInvalidTxnState,
                          "the batch does not belong to the request's transaction");
  }
  if (guard != nullptr && !guard->check_sequence) return reject(*guard);
  const ProducerState& producers = producers_.state();
  SequenceCheck sequence = producers.check(batch);
  duplicate = sequence.duplicate;
  if (duplicate.has_value()) return std::nullopt;
  if (awaits_repair(batch)) {
    remember_refused(batch, ErrorCode::kKafkaStorageError);
    return failed_produce(ErrorCode::kKafkaStorageError,
                          "damaged batches are being repaired, and may be this producer's");
  }
  if (auto error = reject_new_producer(batch, user)) return error;
  const std::optional<int32_t> next = producers.next_sequence(batch);
  if (guard != nullptr) {
    if (auto error = reject(*guard)) {
      if (kafka::is_retriable(error->error)) remember_refused(batch, error->error);
      return error;
    }
    if (guard->version_2 && !next.has_value() && batch.base_sequence() != 0) {
      sequence.error = ErrorCode::kOutOfOrderSequenceNumber;
      sequence.message =
          absl::StrCat("a transaction must begin with sequence 0, not ", batch.base_sequence());
    }
  }
  if (const ErrorCode error = refused_.before(batch, next, replica_.clock().now());
      error != ErrorCode::kNone) {
    reached("partition: a batch came behind one that was refused");
    return failed_produce(
        error, "an earlier batch of this producer was refused, and must be retried first");
  }
  if (may_have_overtaken(sequence)) {
    return failed_produce(ErrorCode::kNotLeaderOrFollower,
                          "this leader has not received an earlier batch of this producer yet");
  }
  if (sequence.error == ErrorCode::kNone ||
      skips_only_lost_batches(batch.producer_id(), sequence)) {
    sent_invalid_batch_.erase(batch.producer_id());
    return std::nullopt;
  }
  reached("partition: a sequence was refused");
  return failed_produce(sequence.error, std::move(sequence.message));
}

std::optional<ProduceResult> LeaderAppender::reject_new_producer(const kafka::BatchView& batch,
                                                                 std::string_view user) {
  const bool is_over_share = producers_.takes_share(batch, user) && !producers_.has_share(user);
  if (!is_over_share && producers_.has_room_for(batch)) return std::nullopt;
  const PartitionContext& context = replica_.context();
  note_refusal(
      is_over_share ? SharedLimit::kUserProducers : SharedLimit::kPartitionProducers,
      absl::StrCat(std::string(user), " on ", context.topic, "-", context.id.index.value()));
  remember_refused(batch, ErrorCode::kRequestTimedOut);
  return failed_produce(
      ErrorCode::kRequestTimedOut,
      absl::StrCat("the partition has ", producers_.state().size(),
                   " producers that may still retry, ",
                   is_over_share ? "and this user has its share of them" : "which is the limit"));
}

// A sequence error is fatal to a librdkafka producer, so accept a gap if a sole replica lost the
// batch. The gap must have no other explanation, such as a batch that another leader lost or that
// failed validation here: the client resends that batch, which would then be out of order.
//
// For example, the sequences 10-19 were acknowledged at the offsets 500-509, and a disk fault then
// destroyed that batch. The producer will never send it again, so its batch with 20-29 is accepted:
// 10 sequences are skipped, and at least 10 offsets were lost after its last record.
bool LeaderAppender::skips_only_lost_batches(ProducerId producer,
                                             const SequenceCheck& sequence) const {
  if (replica_.clock().now() < any_invalid_batch_until_ || sent_invalid_batch_.contains(producer)) {
    return false;
  }
  return sequence.skipped > 0 && core_.state().replicas.size() == 1 &&
         sequence.skipped <= producers_.lost_offsets_after(sequence.skipped_after);
}

void LeaderAppender::remember_invalid_batch(ProducerId producer, bool is_corrupt) {
  const bool is_full = sent_invalid_batch_.size() >= RefusedSequences::kMostProducers;
  if (is_full) sent_invalid_batch_.clear();
  if (producer != kNoProducerId) sent_invalid_batch_.insert(producer);
  if (is_corrupt || is_full) {
    any_invalid_batch_until_ = replica_.clock().now() + RefusedSequences::kLongest;
  }
}

// Damage that recovery skipped may hide this batch, or the one before it. The wait ends when the
// other replicas have no good copy either. That result may date from before they were in sync, so
// each leader epoch waits again.
bool LeaderAppender::awaits_repair(const kafka::BatchView& batch) {
  constexpr Duration kRepairWaitMin = std::chrono::seconds(15);
  if (!producers_.has_skipped_damage() || !batch.has_producer() ||
      core_.state().in_sync.size() < 2) {
    return false;
  }
  INJECTED_BUG("partition: a leader trusts sequences beside unread damage", return false);
  const Instant now = replica_.clock().now();
  if (std::exchange(repair_awaited_in_, core_.leader_epoch()) != core_.leader_epoch()) {
    repair_awaited_until_ = now + kRepairWaitMin;
  }
  return now < repair_awaited_until_ || producers_.expects_repair();
}

ProduceResult LeaderAppender::write(std::string_view batches, Offset& end, Outcome& outcome) {
  if (!replica_.require(core_.leading(), "a replica that does not lead assigns offsets")) {
    return failed_produce(ErrorCode::kNotLeaderOrFollower, "this broker is not the leader");
  }
  const Instant now = replica_.clock().now();
  core_.before_append(log().end(), now);
  log().expect_reads(core_.high_watermark());
  absl::StatusOr<storage::Appended> appended = append_in_own_epoch(replica_, batches);
  // Client input must never take a replica out of service.
  if (absl::IsInvalidArgument(appended.status())) {
    return failed_produce(ErrorCode::kInvalidRecord, std::string(appended.status().message()));
  }
  if (!appended.ok()) {
    replica_.log_failed(appended.status(), "appending", outcome);
    return failed_produce(ErrorCode::kKafkaStorageError, std::string(appended.status().message()));
  }
  replica_.append_succeeded();
  const uint64_t bytes = producers_.appended(batches, appended->first, /*copied=*/false);
  core_.appended(replica_.log_view(), now, outcome.effects);
  waiters_.wake_replicas(outcome);
  flush_.appended(bytes, outcome);
  end = appended->next;
  ProduceResult answer;
  answer.log_start = replica_.log_start();
  answer.base_offset = appended->first;
  return answer;
}

std::optional<ProduceResult> LeaderAppender::acknowledge(ProduceResult answer, Offset end,
                                                         int16_t acks, Instant deadline,
                                                         Executor& loop, ProduceDone& done,
                                                         Outcome& outcome) {
  if (acks == 1) acknowledged_end_ = std::max(acknowledged_end_, end);
  if (acks == 0 || flush_limited(acks == -1 ? core_.high_watermark() : end) >= end) return answer;
  INJECTED_BUG("partition: answers when the leader has it", return answer);
  park(acks == -1 ? parked_ : unflushed_,
       {end, deadline, &loop, std::move(done), std::move(answer)}, outcome);
  return std::nullopt;
}

// ---- Parked requests ----

// A producer's first batch at a new leader can overtake one that another broker refused or lost.
// That gap is fatal to librdkafka before 2.3, so the error is retriable while the leader is new.
//
// For example, the producer sends batch A to broker 1, which has just lost the leadership and
// refuses it. The producer learns of the new leader, and sends B there before it retries A. The new
// leader sees a gap after a record of an earlier epoch. It refuses B, so A is retried first.
bool LeaderAppender::may_have_overtaken(const SequenceCheck& sequence) const {
  return sequence.gap_after.has_value() && *sequence.gap_after < core_.epoch_start() &&
         replica_.clock().now() - led_since_ < RefusedSequences::kNewLog;
}

Offset LeaderAppender::flush_limited(Offset end) const {
  return flush_.overdue() ? std::min(end, log().durable_end()) : end;
}

void LeaderAppender::park(ParkedProduces& queue, ParkedProduces::Parked parked, Outcome& outcome) {
  replica_.require(parked.end > flush_limited(core_.high_watermark()),
                   "a request waits for records that are committed");
  if (!timer_at_.has_value() || parked.deadline < *timer_at_) {
    timer_at_ = parked.deadline;
    outcome.timer_loop = parked.loop;
    outcome.timer_at = parked.deadline;
  }
  queue.park(std::move(parked));
}

// For example, a sole replica has acknowledged the offsets 100-109 with acks=1, and the high
// watermark stays at 100 until they are synced. A client that now lists the latest offset expects
// 110, as in Kafka, so its request waits here for the commit.
bool LeaderAppender::await_acknowledged(Offset end, Instant deadline, Executor& loop,
                                        CommitDone& done, Outcome& outcome) {
  if (!core_.leading() || !replica_.has_log() || core_.state().replicas.size() != 1) return false;
  const Offset acknowledged = std::min(acknowledged_end_, log().end());
  if (end == kNoOffset) end = acknowledged;
  if (end <= core_.high_watermark() || end > acknowledged) return false;
  ProduceDone tell = [done = std::move(done), end](const ProduceResult& answer) mutable {
    done(answer.error, end);
  };
  park(parked_, {end, deadline, &loop, std::move(tell), {}, /*is_produce=*/false}, outcome);
  return true;
}

void LeaderAppender::after_step(Outcome& outcome) {
  Effects& effects = outcome.effects;
  if (core_.leading() && core_.leader_epoch() != led_epoch_) {
    led_epoch_ = core_.leader_epoch();
    led_since_ = replica_.clock().now();
  }
  if (consume_leadership_ended(effects)) {
    const ProduceResult ended = failed_produce(
        ErrorCode::kNotLeaderOrFollower, "the leadership ended before the records were committed");
    parked_.fail_all(ended, outcome.deliveries);
    unflushed_.fail_all(ended, outcome.deliveries);
  }
  if (!core_.leading() || !replica_.has_log()) return;
  if (!parked_.empty()) parked_.release(flush_limited(core_.high_watermark()), outcome.deliveries);
  if (!unflushed_.empty()) unflushed_.release(flush_limited(log().end()), outcome.deliveries);
}

void LeaderAppender::fail_due(Instant now, Outcome& outcome) {
  parked_.fail_due(now, timed_out(), outcome.deliveries);
  if (unflushed_.empty()) return;
  unflushed_.fail_due(now,
                      failed_produce(ErrorCode::kRequestTimedOut,
                                     "appended, but not synced in time (flush.messages)"),
                      outcome.deliveries);
}

ProduceResult LeaderAppender::timed_out() const {
  if (!core_.enough_in_sync()) {
    return failed_produce(
        ErrorCode::kNotEnoughReplicasAfterAppend,
        absl::StrCat("appended, but only ", core_.in_sync_count(),
                     " replicas are in sync and min.insync.replicas is ", core_.min_in_sync()));
  }
  return failed_produce(ErrorCode::kRequestTimedOut,
                        "appended, but not on all in-sync replicas within the request's timeout");
}

void LeaderAppender::deadline_passed(Executor& loop, Instant at, Outcome& outcome) {
  fail_due(replica_.clock().now(), outcome);
  if (timer_at_ == at) {
    timer_at_ = parked_.earliest_deadline();
    if (const std::optional<Instant> other = unflushed_.earliest_deadline()) {
      timer_at_ = std::min(*other, timer_at_.value_or(*other));
    }
    if (timer_at_.has_value()) {
      outcome.timer_loop = &loop;
      outcome.timer_at = *timer_at_;
    }
  }
}

}  // namespace barnabas::partition
