#include "broker/share/delivery/share_partition.h"

#include <glog/logging.h>

#include <algorithm>
#include <cmath>

#include "common/probe.h"

namespace barnabas::share {

using kafka::ErrorCode;
using Stage = Progress::Stage;

void DeliveryCounters::add(const DeliveryCounters& other) {
  delivered += other.delivered;
  redelivered += other.redelivered;
  accepted += other.accepted;
  released += other.released;
  rejected += other.rejected;
  renewed += other.renewed;
  lock_timeouts += other.lock_timeouts;
  exhausted += other.exhausted;
  dead_letters += other.dead_letters;
  deleted += other.deleted;
}

namespace {

// The backoff after this delivery, before jitter shortens it.
double longest_backoff_ms(const metadata::RetryBackoff& backoff, int delivery_count) {
  if (backoff.initial.count() <= 0) return 0;
  const double grown = static_cast<double>(backoff.initial.count()) *
                       std::pow(backoff.multiplier, delivery_count - 1);
  return std::min(grown, static_cast<double>(backoff.max.count()));
}

}  // namespace

Duration retry_delay(const metadata::RetryBackoff& backoff, int delivery_count, Random& random) {
  constexpr uint64_t kSteps = 1 << 20;
  if (backoff.initial.count() <= 0) return Duration::zero();
  const double capped_ms = longest_backoff_ms(backoff, delivery_count);
  const double draw = static_cast<double>(random.below(kSteps)) / kSteps;
  return Duration(static_cast<int64_t>(1000 * capped_ms * (1 - backoff.jitter * draw)));
}

void SharePartition::Index::added(const auto& range) {
  const State& state = range.value;
  const auto phase = static_cast<size_t>(state.phase);
  firsts[phase].insert(range.first);
  if (state.phase != Phase::kNew) counts[phase] += range.end - range.first;
  if (state.phase == Phase::kAcquired) ++locks[state.member];
  if (state.phase == Phase::kAcquired || state.phase == Phase::kWaiting) {
    deadlines.emplace(state.deadline, range.first);
  }
}

void SharePartition::Index::removed(const auto& range) {
  const State& state = range.value;
  const auto phase = static_cast<size_t>(state.phase);
  firsts[phase].erase(range.first);
  if (state.phase != Phase::kNew) counts[phase] -= range.end - range.first;
  if (state.phase == Phase::kAcquired && --locks[state.member] == 0) locks.erase(state.member);
  if (state.phase == Phase::kAcquired || state.phase == Phase::kWaiting) {
    deadlines.erase(std::pair(state.deadline, range.first));
  }
}

SharePartition::SharePartition(const StoredState& stored, metadata::ShareGroupSettings settings,
                               Now now, Random& random)
    : settings_(std::move(settings)), random_(random), ranges_(stored.start()) {
  const int64_t now_ms = now.wall.time_since_epoch().count();
  const std::vector<StateBatch> batches = stored.batches();
  for (const auto& [first, end, progress] : batches) {
    if (DeliveryDelay::is_mark(progress)) continue;
    State state{.phase = Phase::kAvailable, .delivery_count = progress.delivery_count};
    if (progress.stage == Stage::kComplete) {
      state.phase = Phase::kDone;
    } else if (progress.stage == Stage::kArchiving) {
      state.phase = Phase::kArchiving;
      state.cause = progress.cause;
    } else if (progress.retry_at_ms > now_ms) {
      // The cap bounds the effect of a previous leader's wrong clock.
      const auto cap_ms = static_cast<int64_t>(
          std::ceil(longest_backoff_ms(settings_.retry, progress.delivery_count)));
      state.phase = Phase::kWaiting;
      state.deadline =
          now.steady + std::chrono::milliseconds(std::min(progress.retry_at_ms - now_ms, cap_ms));
    }
    ranges_.assign(first, end, state);
  }
  restart_order();
  apply_delay(/*raised=*/true);
  for (const StateBatch& batch : batches) {
    if (delay_ != nullptr && DeliveryDelay::is_mark(batch.progress)) delay_->load(batch, now);
  }
}

void SharePartition::configure(metadata::ShareGroupSettings settings) {
  const metadata::ShareGroupSettings before = std::exchange(settings_, std::move(settings));
  if (settings_.orders_keys != before.orders_keys) restart_order();
  if (settings_.delivery_delay != before.delivery_delay) {
    apply_delay(/*raised=*/settings_.delivery_delay > before.delivery_delay);
  }
  ++version_;
}

// ---- Ranges ----

SharePartition::Phase SharePartition::phase(int64_t offset) const {
  return offset < start() ? Phase::kDone : ranges_.at(offset).value.phase;
}

bool SharePartition::locks_exhausted() const {
  return count(Phase::kAcquired) >= settings_.partition_max_record_locks;
}

bool SharePartition::backlog_full() const {
  return count(Phase::kWaiting) + count(Phase::kAvailable) + count(Phase::kFailed) +
             count(Phase::kArchiving) >=
         settings_.partition_max_waiting_records;
}

auto SharePartition::next_in(Phase phase, int64_t from) const -> std::optional<Range> {
  from = std::max(from, start());
  const auto& firsts = ranges_.index().firsts[static_cast<size_t>(phase)];
  if (firsts.empty()) return std::nullopt;
  const auto found = firsts.lower_bound(ranges_.at(from).first);
  if (found == firsts.end()) return std::nullopt;
  Range range = ranges_.at(*found);
  range.first = std::max(range.first, from);
  return range;
}

auto SharePartition::next_acquirable(int64_t from, int64_t new_end) const -> std::optional<Range> {
  if (locks_exhausted() || from == kEndless) return std::nullopt;
  if (order_ != nullptr) return next_in_order(from);  // the look-ahead limits its backlog
  const std::optional<Range> retry = next_in(Phase::kAvailable, from);
  std::optional<Range> fresh = backlog_full() ? std::nullopt : next_in(Phase::kNew, from);
  if (fresh.has_value()) fresh->end = std::min(fresh->end, new_end);
  if (fresh.has_value() && fresh->first >= fresh->end) fresh.reset();
  return retry.has_value() && (!fresh.has_value() || retry->first < fresh->first) ? retry : fresh;
}

void SharePartition::set(const Range& range, const State& state) {
  const bool were_exhausted = locks_exhausted();
  const bool was_full = backlog_full();
  ranges_.assign(range.first, range.end, state);
  if (order_ != nullptr) order_->set_acquirable(range.first, range.end, is_acquirable(state.phase));
  if (state.phase == Phase::kDone && range.first == start()) {
    ranges_.drop_before(ranges_.at(range.first).end);
  }
  if (state.phase == Phase::kAvailable || (were_exhausted && !locks_exhausted()) ||
      (was_full && !backlog_full())) {
    ++version_;
  }
}

// ---- Acquisition ----

auto SharePartition::next_read(const Acquisition& acquisition) const -> std::optional<Read> {
  // Reading past so many offsets costs less than another read.
  constexpr int64_t kMaxReadGap = 256;
  int64_t left = std::min(wanted_by(acquisition) - acquisition.count,
                          settings_.partition_max_record_locks - count(Phase::kAcquired));
  // Only a read that includes the first offset that is not known to be due can find more.
  const bool is_delayed =
      delay_ != nullptr && (delay_->waits_until().has_value() || acquisition.next > delay_->end());
  const int64_t new_end = is_delayed ? delay_->end() : kEndless;
  std::optional<Range> range = next_acquirable(acquisition.next, new_end);
  if (left <= 0 || !range.has_value()) return std::nullopt;
  const int64_t from = range->first;
  int64_t end = from;
  while (left > 0 && range.has_value() && range->first - end <= kMaxReadGap) {
    const int64_t size = std::min(left, range->end - range->first);
    end = range->first + size;
    left -= size;
    range = next_acquirable(range->end, new_end);
  }
  return Read{from, end - from};
}

// As in Kafka, records that have used half of their attempts go out in ever smaller sets, and alone
// on their last attempt. A record that kills its consumer then does not exhaust its neighbours.
int64_t SharePartition::end_of_acquirable_part(Acquisition& acquisition, const Range& range,
                                               std::span<const LogBatch> batches) const {
  const int limit = settings_.delivery_count_limit;
  const int deliveries = range.value.delivery_count;
  const int beyond_half = deliveries - std::max(2, (limit + 1) / 2);
  const bool suspect = beyond_half >= 0;
  const bool last_attempt = suspect && deliveries >= limit - 1;
  if (acquisition.count > 0 && (suspect != acquisition.suspects || last_attempt)) {
    acquisition.wanted = acquisition.count;
    return range.first;
  }
  if (suspect && !std::exchange(acquisition.suspects, true)) {
    const int64_t halved = acquisition.wanted >> std::min(beyond_half + 1, 31);
    acquisition.wanted = last_attempt ? 1 : std::max<int64_t>(1, halved);
  }
  const int64_t free_locks = settings_.partition_max_record_locks - count(Phase::kAcquired);
  const int64_t wanted = std::min(acquisition.wanted - acquisition.count, free_locks);
  int64_t end = std::min({range.first + wanted, range.end, batches.back().end});
  if (!acquisition.exact && !suspect && order_ == nullptr) {
    const int64_t batch_end = std::ranges::lower_bound(batches, end, {}, &LogBatch::end)->end;
    end = std::min({batch_end, range.end, range.first + free_locks + kMaxLockOvershoot});
  }
  return end;
}

std::optional<int64_t> SharePartition::acquire(Acquisition& acquisition, int64_t from,
                                               std::span<const LogBatch> batches, Now now) {
  CHECK(!batches.empty() && acquisition.member != 0);
  const int64_t read_end = batches.back().end;
  const int64_t open_end =
      order_ != nullptr ? std::min(read_end, order_->end()) : advance_delay(from, batches, now);
  skip_gaps(from, open_end, batches);

  std::optional<int64_t> rescan_from;
  const int64_t new_end = delay_ == nullptr ? read_end : delay_->end();
  acquisition.wanted = wanted_by(acquisition);
  while (acquisition.count < acquisition.wanted) {
    std::optional<Range> range = next_acquirable(std::max(from, acquisition.next), new_end);
    if (!range.has_value() || range->first >= read_end) break;
    // librdkafka does not acknowledge a response of only gaps, so a gap's lock would hold its key.
    if (order_ != nullptr) range->end = first_to_rescan(range->first, range->end, batches);
    if (range->end == range->first) {
      rescan_from = range->first;
      break;
    }
    range->end = end_of_acquirable_part(acquisition, *range, batches);
    if (range->end == range->first) break;
    const auto deliveries =
        static_cast<int16_t>(std::min(range->value.delivery_count + 1, int{INT16_MAX}));
    set(*range, {.phase = Phase::kAcquired,
                 .delivery_count = deliveries,
                 .member = acquisition.member,
                 .deadline = now.steady + settings_.record_lock_duration});
    acquisition.ranges.push_back({range->first, range->end, deliveries});
    acquisition.next = range->end;
    const int64_t size = range->end - range->first;
    acquisition.count += size;
    counters_.delivered += size;
    if (deliveries > 1) counters_.redelivered += size;
  }
  acquisition.next = std::max(acquisition.next, read_end);
  return rescan_from;
}

void SharePartition::skip_gaps(int64_t from, int64_t end, std::span<const LogBatch> batches) {
  int64_t covered = from;
  for (const LogBatch& batch : batches) {
    if (!batch.deliverable) continue;
    if (covered < batch.first) skip(covered, std::min(batch.first, end));
    covered = batch.end;
  }
  skip(covered, end);
}

int64_t SharePartition::skip(int64_t first, int64_t end) {
  int64_t skipped = 0;
  ranges_.for_each(first, end, [&](const Range& part) {
    if (!is_skippable(part.value.phase)) return;
    complete(part);
    skipped += part.end - part.first;
  });
  return skipped;
}

void SharePartition::log_start_moved(int64_t log_start) {
  counters_.deleted += skip(start(), log_start);
  if (delay_ != nullptr) delay_->pass(log_start);
  if (order_ != nullptr) look_past(log_start);
}

// ---- Outcomes ----

ErrorCode SharePartition::acknowledge(MemberId member, std::span<const Ack> acks, Now now) {
  bool valid = true;
  int64_t previous_end = 0;
  for (const Ack& ack : acks) {
    CHECK(previous_end <= ack.first && ack.first < ack.end) << ack.first << ", " << ack.end;
    previous_end = ack.end;
    valid &= ack.first >= start();
    valid &= ack.type != AckType::kRenew || settings_.renew_enabled;
    ranges_.for_each(ack.first, ack.end, [&](const Range& part) {
      valid &= part.value.phase == Phase::kAcquired;
      INJECTED_BUG("share: any member may acknowledge", return);
      valid &= part.value.member == member;
    });
  }
  if (!valid) return ErrorCode::kInvalidRecordState;
  for (const Ack& ack : acks) {
    ranges_.for_each(ack.first, ack.end, [&](const Range& part) { apply(ack.type, part, now); });
  }
  return ErrorCode::kNone;
}

void SharePartition::apply(AckType type, const Range& range, Now now) {
  const int64_t size = range.end - range.first;
  switch (type) {
    case AckType::kGap:
      return complete(range);
    case AckType::kAccept:
      counters_.accepted += size;
      return complete(range);
    case AckType::kRelease:
      counters_.released += size;
      return attempt_failed(range, /*back_off=*/true, now);
    case AckType::kReject:
      counters_.rejected += size;
      return give_up(range, Cause::kRejected);
    case AckType::kRenew:
      counters_.renewed += size;
      State renewed = range.value;
      renewed.deadline = now.steady + settings_.record_lock_duration;
      return set(range, renewed);
  }
}

void SharePartition::release(MemberId member, bool back_off, Now now) {
  fetched_at_.erase(member);
  for (int64_t from = start(); holds_locks(member);) {
    const std::optional<Range> range = next_in(Phase::kAcquired, from);
    CHECK(range.has_value()) << "member " << member << " holds locks that do not exist";
    from = range->end;
    if (range->value.member == member) attempt_failed(*range, back_off, now);
  }
}

std::optional<Instant> SharePartition::next_deadline() const {
  const auto& deadlines = ranges_.index().deadlines;
  const std::optional<Instant> due = delay_ == nullptr ? std::nullopt : delay_->waits_until();
  if (deadlines.empty()) return due;
  return std::min(deadlines.begin()->first, due.value_or(Instant::max()));
}

void SharePartition::tick(Now now) {
  if (delay_ != nullptr && delay_->tick(now.steady)) ++version_;
  while (next_deadline().value_or(Instant::max()) <= now.steady) {
    const Range range = ranges_.at(ranges_.index().deadlines.begin()->second);
    if (range.value.phase == Phase::kWaiting) {
      set(range, {.phase = Phase::kAvailable, .delivery_count = range.value.delivery_count});
    } else {
      counters_.lock_timeouts += range.end - range.first;
      attempt_failed(range, /*back_off=*/true, now);
    }
  }
}

void SharePartition::attempt_failed(const Range& range, bool back_off, Now now) {
  const int16_t deliveries = range.value.delivery_count;
  if (deliveries >= settings_.delivery_count_limit) {
    counters_.exhausted += range.end - range.first;
    return give_up(range, Cause::kExhausted);
  }
  const Duration delay = back_off ? retry_delay(settings_.retry, deliveries, random_) : Duration();
  State state{.phase = Phase::kAvailable, .delivery_count = deliveries};
  Progress progress{.delivery_count = deliveries};
  if (delay > Duration::zero()) {
    state.phase = Phase::kWaiting;
    state.deadline = now.steady + delay;
    progress.retry_at_ms =
        (now.wall + std::chrono::ceil<std::chrono::milliseconds>(delay)).time_since_epoch().count();
  }
  set(range, state);
  changes_.push_back({range.first, range.end, progress});
}

void SharePartition::give_up(const Range& range, Cause cause) {
  if (settings_.dead_letter_topic.empty()) return complete(range);
  const int16_t deliveries = range.value.delivery_count;
  set(range, {.phase = Phase::kFailed, .delivery_count = deliveries, .cause = cause});
  changes_.push_back({range.first,
                      range.end,
                      {.stage = Stage::kArchiving, .delivery_count = deliveries, .cause = cause}});
}

void SharePartition::complete(const Range& range) {
  set(range, {.phase = Phase::kDone});
  changes_.push_back({range.first, range.end, {.stage = Stage::kComplete}});
  if (order_ == nullptr) return;
  order_->completed(range.first, range.end);
  INJECTED_BUG("share: a key is freed before its record is stored",
               order_->stored(range.first, range.end));
}

// ---- Storage and dead letters ----

std::vector<StateBatch> SharePartition::take_changes() {
  unstored_ += std::ssize(changes_);
  return std::exchange(changes_, {});
}

void SharePartition::stored(std::span<const StateBatch> changes) {
  unstored_ -= std::ssize(changes);
  if (order_ != nullptr) order_stored(changes);
  for (const StateBatch& change : changes) {
    if (change.progress.stage != Stage::kArchiving) continue;
    ranges_.for_each(change.first, change.end, [&](const Range& part) {
      CHECK(part.value.phase == Phase::kFailed) << "offset " << part.first;
      State state = part.value;
      state.phase = Phase::kArchiving;
      set(part, state);
    });
  }
}

std::vector<DeadLetters> SharePartition::dead_letters(int64_t from, int64_t max) const {
  std::vector<DeadLetters> out;
  std::optional<Range> range = next_in(Phase::kArchiving, from);
  if (!range.has_value()) range = next_in(Phase::kArchiving, start());
  for (; range.has_value() && max > 0; range = next_in(Phase::kArchiving, range->end)) {
    const int64_t size = std::min(max, range->end - range->first);
    out.push_back(
        {range->first, range->first + size, range->value.delivery_count, range->value.cause});
    max -= size;
  }
  return out;
}

int64_t SharePartition::dead_letters_end() const {
  const auto& firsts = ranges_.index().firsts[static_cast<size_t>(Phase::kArchiving)];
  CHECK(!firsts.empty());
  return ranges_.at(*firsts.rbegin()).end;
}

void SharePartition::retire(std::span<const DeadLetters> letters, int64_t gaps) {
  counters_.dead_letters -= gaps;
  for (const DeadLetters& some : letters) {
    ranges_.for_each(some.first, some.end, [&](const Range& part) {
      CHECK(part.value.phase == Phase::kArchiving) << "offset " << part.first;
      counters_.dead_letters += part.end - part.first;
      complete(part);
    });
  }
}

}  // namespace barnabas::share
