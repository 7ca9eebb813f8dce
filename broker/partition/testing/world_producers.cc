// Producers: one batch at a time, sent again until it is acknowledged. And one client that deletes.

#include <glog/logging.h>

#include <utility>

#include "broker/partition/testing/world.h"
#include "kafka/records/builder.h"

namespace barnabas::partition::testing {

using kafka::ErrorCode;
using std::chrono::microseconds;
using std::chrono::milliseconds;

void World::send(size_t which) {
  Producer& producer = producers_[which];
  const BatchNumber batch = producer.next;
  const uint64_t attempt = ++producer.attempt;
  simulation.after(microseconds(100 + delays_->below(2000)),
                   [this, which, batch, attempt] { deliver_batch(which, batch, attempt); });
  // Without a response, resend the batch, possibly while the first copy is still in flight.
  simulation.after(milliseconds(50 + delays_->below(200)), [this, which, attempt] {
    if (producers_[which].attempt != attempt) return;
    if (giving_up_->chance(20)) next_epoch(which);
    send(which);
  });
}

// Like a client after its delivery timeout: abandons the batch and continues in a new producer
// epoch, while a copy of the batch is still in flight on an earlier connection.
void World::next_epoch(size_t which) {
  Producer& producer = producers_[which];
  simulation.after(milliseconds(giving_up_->below(100)),
                   [this, which, old = producer.next, attempt = producer.attempt] {
                     deliver_batch(which, old, attempt);
                   });
  ++producer.next.epoch;
  producer.next.sequence = 0;
}

void World::deliver_batch(size_t which, BatchNumber batch, uint64_t attempt) {
  // Like a client, use the committed leader, or sometimes a broker that believes it leads.
  BrokerId target = state_.leader;
  for (auto& node : nodes) {
    if (node->up && delays_->chance(20) && node->shell->view().leading) target = node->id;
  }
  if (target == kNoBroker || !node(target).up) return retry(which, attempt);
  Node& to = node(target);
  to.loop->post([this, &to, which, batch, attempt] {
    kafka::BatchOptions options;
    options.producer_id = ProducerId{batch.producer};
    options.producer_epoch = ProducerEpoch{batch.epoch};
    options.base_sequence = batch.sequence;
    kafka::BatchBuilder builder(options);
    builder.append(to.loop->clock().wall().time_since_epoch().count(), "k", batch.text());
    // A stale leader may lack the earlier batches, so its sequence errors are no violation.
    const bool current = to.shell->view().leader_epoch == state_.leader_epoch;
    auto answered = [this, which, batch, attempt, current](ProduceResult answer) {
      if (answer.error == ErrorCode::kOutOfOrderSequenceNumber && !current) {
        answer.error = ErrorCode::kNotLeaderOrFollower;
      }
      simulation.after(microseconds(100 + delays_->below(2000)),
                       [this, which, batch, attempt, answer = std::move(answer)] {
                         on_answer(which, batch, attempt, answer);
                       });
    };
    std::optional<ProduceResult> now = to.shell->produce(
        Buffer::own(builder.finish()), -1, to.loop->now() + milliseconds(500), *to.loop, answered);
    if (now.has_value()) answered(*std::move(now));
  });
}

void World::retry(size_t which, uint64_t attempt) {
  simulation.after(milliseconds(5 + delays_->below(20)), [this, which, attempt] {
    if (producers_[which].attempt == attempt) send(which);
  });
}

void World::on_answer(size_t which, BatchNumber batch, uint64_t attempt,
                      const ProduceResult& answer) {
  Producer& producer = producers_[which];
  if (answer.error == ErrorCode::kNone) {
    VLOG(1) << told() << "acknowledged " << batch.text() << " at " << answer.base_offset;
    if (!checker.acknowledged(batch, answer.base_offset)) return;
    if (batch == producer.next) {
      ++producer.next.sequence;
      send(which);
    }
    return;
  }
  if (attempt != producer.attempt || batch != producer.next) return;
  if (answer.error == ErrorCode::kOutOfOrderSequenceNumber) {
    return checker.out_of_order(batch, answer.message);
  }
  retry(which, attempt);
}

// A client that deletes records up to a random offset, and only counts the successes.
void World::trim_now_and_then() {
  simulation.after(milliseconds(100 + trimming_->below(900)), [this] {
    const BrokerId leader = state_.leader;
    if (leader != kNoBroker && node(leader).up) {
      Node& at = node(leader);
      at.loop->post([this, &at, incarnation = at.incarnation] {
        if (!at.up || at.incarnation != incarnation) return;
        const PartitionView view = at.shell->view();
        const int64_t most = distance(view.log_start, view.high_watermark);
        if (most <= 0) return;
        const auto by = static_cast<int64_t>(trimming_->below(static_cast<uint64_t>(most) + 1));
        at.shell->delete_records(advance(view.log_start, by), at.loop->now() + milliseconds(500),
                                 *at.loop, [this](const DeleteRecordsResult& answer) {
                                   if (answer.error == ErrorCode::kNone) ++trims_;
                                 });
      });
    }
    trim_now_and_then();
  });
}

}  // namespace barnabas::partition::testing
