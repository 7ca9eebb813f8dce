#include "broker/share/delivery/delivery_delay.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

namespace barnabas::share {

using coordinator::Now;
using std::chrono::milliseconds;

void DeliveryDelay::configure(milliseconds delay, int64_t end) {
  delay_ = delay;
  waits_until_.reset();
  end_ = 0;
  pass(end);
}

void DeliveryDelay::load(const StateBatch& mark, Now now) {
  if (mark.end <= end_) return;
  const milliseconds age = now.wall.time_since_epoch() - milliseconds(mark.progress.retry_at_ms);
  const Instant seen = now.steady - std::max(age, milliseconds(0));
  marks_.push_back({mark.end, seen, seen, /*stored=*/true});
}

void DeliveryDelay::pass(int64_t end) {
  end_ = std::max(end_, end);
  while (!marks_.empty() && marks_.front().end <= end_) marks_.pop_front();
}

void DeliveryDelay::note_log_end(int64_t log_end, Instant now) {
  while (!waits_until_.has_value() && !marks_.empty() && marks_.front().seen + delay_ <= now) {
    pass(marks_.front().end);
  }
  if (log_end <= (marks_.empty() ? end_ : marks_.back().end)) return;
  if (marks_.empty() || marks_.back().stored ||
      now - marks_.back().opened > Duration(delay_) / kMarksPerDelay) {
    marks_.push_back({.opened = now});
  }
  marks_.back().end = log_end;
  marks_.back().seen = now;
}

std::optional<StateBatch> DeliveryDelay::advance(int64_t from, std::span<const LogBatch> batches,
                                                 Now now) {
  note_log_end(batches.back().end, now.steady);
  if (waits_until_.has_value() || from > end_) return std::nullopt;
  const int64_t due_ms = (now.wall - delay_).time_since_epoch().count();
  for (const LogBatch& batch : batches) {
    const bool is_due = batch.timestamp_ms >= 0 && batch.timestamp_ms <= due_ms;
    if (batch.end > end_ && batch.deliverable && !is_due) return wait_for(batch, now);
    pass(batch.end);
  }
  return std::nullopt;
}

std::optional<StateBatch> DeliveryDelay::wait_for(const LogBatch& batch, Now now) {
  pass(batch.first);
  CHECK(!marks_.empty()) << "no mark covers offset " << end_;
  Mark& mark = marks_.front();
  const milliseconds wall = now.wall.time_since_epoch();
  const milliseconds seen = wall - std::chrono::floor<milliseconds>(now.steady - mark.seen);
  const milliseconds stamp(batch.timestamp_ms);
  const bool clamped = batch.timestamp_ms < 0 || stamp > seen + kUnstoredSkew;
  const milliseconds wait = clamped ? kMaxWait : std::min(kMaxWait, stamp + delay_ - wall);
  waits_until_ = std::min<Instant>(mark.seen + delay_, now.steady + wait);
  if (!clamped || std::exchange(mark.stored, true)) return std::nullopt;
  return StateBatch{mark.end - 1, mark.end, {.retry_at_ms = seen.count()}};
}

bool DeliveryDelay::tick(Instant now) {
  if (waits_until_.value_or(Instant::max()) > now) return false;
  waits_until_.reset();
  return true;
}

}  // namespace barnabas::share
