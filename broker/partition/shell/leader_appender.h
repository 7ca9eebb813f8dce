// The leader's side of Produce: checks sequence numbers, appends, and parks acks=all requests until
// their records are committed or their deadline passes.
//
// Suppose the log end and the high watermark are 100, and a producer sends 10 records with
// acks=all. They get the offsets 100-109, and the request is parked until the high watermark
// reaches 110. If the deadline or the end of the leadership comes first, the producer gets a
// retriable error, although the records stay in the log and may still commit. Its retry is
// recognized as a duplicate and appends nothing. But the retry is parked on 110 too: a record in
// the leader's log is not yet a committed record.
//
// A gap in the sequence numbers is fatal to many producers, so the leader reports it only if no
// retry can close it. Suppose the log has the producer's sequences 0-9, lacks 10-19, and a batch
// with 20-29 arrives. The first row that applies decides:
//
//   the missing batch                                 response
//   may be in damaged bytes that await repair         KAFKA_STORAGE_ERROR (awaits_repair())
//   was refused here with a retriable error           that error again (refused_sequences.h)
//   may have gone to the previous leader just now     NOT_LEADER_OR_FOLLOWER (may_have_overtaken())
//   was lost by the partition's only replica          appended (skips_only_lost_batches())
//   has no such explanation                           OUT_OF_ORDER_SEQUENCE_NUMBER
//
// After each of the first three, the producer sends 10-19 again, and then 20-29.
//
// Not thread-safe: the caller holds the partition lock.

#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "broker/partition/replica/fetch_waiters.h"
#include "broker/partition/replica/flush_progress.h"
#include "broker/partition/replica/outcome.h"
#include "broker/partition/replica/parked_produces.h"
#include "broker/partition/replica/producer_tracker.h"
#include "broker/partition/replica/refused_sequences.h"
#include "broker/partition/replica/replica.h"
#include "broker/partition/shell/produce_validation.h"
#include "broker/partition/shell/takeover.h"

namespace barnabas::partition {

class LeaderAppender {
 public:
  LeaderAppender(Replica& replica, ProducerTracker& producers, FlushProgress& flush,
                 FetchWaiters& waiters, Traffic& traffic);

  // Returns an error response if no batch can be appended now. Cheap enough to precede validation.
  std::optional<ProduceResult> reject_early(const Buffer& records, int16_t acks);
  // As Partition::produce(), or produce_transactional() if there is a guard. Takes `done` only if
  // it parks the request and returns nullopt.
  std::optional<ProduceResult> append(const CheckedBatch& checked, const TransactionGuard* guard,
                                      std::string_view user, int16_t acks, Instant deadline,
                                      Executor& loop, ProduceDone& done, Outcome& outcome);
  // As Partition::was_refused().
  void remember_refused(const kafka::BatchView& batch, kafka::ErrorCode error);
  void remember_refused(const RefusedBatch& batch) { refused_.note(batch); }
  // A batch has failed validation. If it is corrupt, its producer id may be wrong.
  void remember_invalid_batch(ProducerId producer, bool is_corrupt);

  // ---- Transactions (leader_transactions.cc); as in Partition ----
  TransactionGuard guard(ProducerId producer, ProducerEpoch epoch) const;
  // These return the error response, if there is one.
  std::optional<ProduceResult> reject(const TransactionGuard& guard) const;
  std::optional<ProduceResult> reject(const MarkerArgs& args) const;
  std::optional<ProduceResult> append_marker(const MarkerArgs& args, Instant deadline,
                                             Executor& loop, ProduceDone& done, Outcome& outcome);

  // ---- Other writers ----
  // The error that prevents any append by `writer` now, or kNone.
  kafka::ErrorCode refusal(metadata::Writer writer, int16_t acks, std::string& message) const;
  // Appends one batch or several, without any check. Sets `end` on success.
  ProduceResult write(std::string_view batches, Offset& end, Outcome& outcome);
  bool has_takeover() const { return takeover_ != nullptr; }
  void set_takeover(std::unique_ptr<Takeover> takeover) { takeover_ = std::move(takeover); }
  bool must_take_over() const { return takeover_ != nullptr && takeover_->is_pending(); }
  // A mirrored log holds the producer ids and open transactions of the source cluster. After the
  // promotion, they must be taken over before a producer of this cluster is checked against them.
  // As Takeover::complete().
  std::optional<ProduceResult> take_over(bool for_write, Outcome& outcome) {
    return must_take_over() ? takeover_->complete(for_write, outcome) : std::nullopt;
  }

  // ---- Parked requests ----
  // As Partition::await_acknowledged(). Takes `done` only if it returns true.
  bool await_acknowledged(Offset end, Instant deadline, Executor& loop, CommitDone& done,
                          Outcome& outcome);
  // Completes the parked requests whose records are committed, or whose leadership has ended.
  void after_step(Outcome& outcome);
  void fail_due(Instant now, Outcome& outcome);
  // The timer that an Outcome requested for `at` has fired on `loop`.
  void deadline_passed(Executor& loop, Instant at, Outcome& outcome);

 private:
  storage::Log& log() const { return replica_.log(); }
  ProduceResult failed_produce(kafka::ErrorCode error, std::string message) const;
  std::optional<ProduceResult> reject_transactions(metadata::Writer writer) const;
  bool precedes_undelete(Offset offset) const;
  // `duplicate` is set if the batch is in the log already.
  std::optional<ProduceResult> reject_batch(const kafka::BatchView& batch,
                                            const TransactionGuard* guard, std::string_view user,
                                            std::optional<ProducedBatch>& duplicate);
  // Refuses a new producer for which the partition, or its user's share of it, has no room.
  std::optional<ProduceResult> reject_new_producer(const kafka::BatchView& batch,
                                                   std::string_view user);
  // Returns `answer`, or parks it until `acks` is satisfied for the records below `end`.
  std::optional<ProduceResult> acknowledge(ProduceResult answer, Offset end, int16_t acks,
                                           Instant deadline, Executor& loop, ProduceDone& done,
                                           Outcome& outcome);
  bool skips_only_lost_batches(ProducerId producer, const SequenceCheck& sequence) const;
  bool awaits_repair(const kafka::BatchView& batch);
  bool may_have_overtaken(const SequenceCheck& sequence) const;
  ProduceResult timed_out() const;
  // Caps `end` at the offset that flush.messages allows to be acknowledged.
  Offset flush_limited(Offset end) const;
  void park(ParkedProduces& queue, ParkedProduces::Parked parked, Outcome& outcome);

  Replica& replica_;
  PartitionCore& core_;
  ProducerTracker& producers_;
  FlushProgress& flush_;
  FetchWaiters& waiters_;
  Traffic& traffic_;

  RefusedSequences refused_;
  LeaderEpoch led_epoch_ = kNoLeaderEpoch;
  Instant led_since_{};
  std::unique_ptr<Takeover> takeover_;  // nullptr: the log never had another writer
  // The earliest end of the wait for a repair, and the leader epoch in which it began.
  Instant repair_awaited_until_{};
  LeaderEpoch repair_awaited_in_ = kNoLeaderEpoch;
  // An invalid batch explains a sequence gap until its producer appends again, however long a quota
  // delays that. For a short time, a corrupt batch explains a gap of any producer.
  std::set<ProducerId> sent_invalid_batch_;
  Instant any_invalid_batch_until_{};
  Offset acknowledged_end_{0};  // of acks=1 requests; the log may have been truncated since
  ParkedProduces parked_;
  ParkedProduces unflushed_;         // acks=1 requests that flush.messages holds back
  std::optional<Instant> timer_at_;  // when the earliest pending timer fires
};

}  // namespace barnabas::partition
