// The part of SharePartition that applies share.ordering and share.delivery.delay.ms.

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/share/delivery/share_partition.h"

namespace barnabas::share {

void SharePartition::restart_order() {
  order_ = settings_.orders_keys ? std::make_unique<KeyOrder>() : nullptr;
  unstored_before_order_ = order_ == nullptr ? 0 : unstored_ + std::ssize(changes_);
}

// ---- The delay ----

// Ordering, now or earlier, leaves New offsets between delivered ones, so a longer delay checks all
// New offsets again.
void SharePartition::apply_delay(bool raised) {
  if (settings_.delivery_delay.count() == 0) return delay_.reset();
  if (delay_ == nullptr) delay_ = std::make_unique<DeliveryDelay>();
  delay_->configure(settings_.delivery_delay, raised ? start() : delay_->end());
  delay_->pass(first_delayed());
}

void SharePartition::note_log_end(int64_t log_end, Instant now) {
  if (delay_ != nullptr) delay_->note_log_end(log_end, now);
}

int64_t SharePartition::delay_horizon() const {
  return std::max(delay_->end(), ranges_.all().rbegin()->first);
}

int64_t SharePartition::advance_delay(int64_t from, std::span<const LogBatch> batches, Now now) {
  if (delay_ == nullptr) return batches.back().end;
  delay_->pass(first_delayed());
  if (const auto mark = delay_->advance(from, batches, now)) changes_.push_back(*mark);
  return std::min(batches.back().end, delay_horizon());
}

// ---- Delivery by key ----

auto SharePartition::next_in_order(int64_t from) const -> std::optional<Range> {
  if (unstored_before_order_ > 0) return std::nullopt;
  while (const auto ready = order_->next_ready(from)) {
    const Range range = ranges_.at(ready->first);
    CHECK(is_acquirable(range.value.phase)) << "offset " << ready->first << " is not ready";
    int64_t end = std::min(ready->second, range.end);
    if (delay_ != nullptr && range.value.phase == Phase::kNew) end = std::min(end, delay_->end());
    if (ready->first < end) return Range{ready->first, end, range.value};
    // No later New offset is due, but retries have no delay.
    const std::optional<Range> retry = next_in(Phase::kAvailable, ready->first);
    if (!retry.has_value()) break;
    from = retry->first;
  }
  return std::nullopt;
}

void SharePartition::note_fetch(MemberId member, Instant now) {
  if (order_ == nullptr) return;
  fetched_at_[member] = now;
  if (now < next_member_sweep_) return;
  next_member_sweep_ = now + std::chrono::seconds(1);
  std::erase_if(fetched_at_, [&](const auto& entry) {
    return entry.second + settings_.record_lock_duration < now;
  });
}

// A lock holds back the record's key, so a member that took all that it asks for would leave the
// others idle. Two shares are kept for each other member: one to work on, and one to prefetch or
// to take while its acknowledgements are stored.
int64_t SharePartition::wanted_by(const Acquisition& acquisition) const {
  if (order_ == nullptr || fetched_at_.size() <= 1) return acquisition.wanted;
  const int64_t shares = 2 * std::ssize(fetched_at_) - 1;
  const int64_t work = std::min<int64_t>(order_->ready_count() + count(Phase::kAcquired),
                                         settings_.partition_max_record_locks);
  return std::min(acquisition.wanted, (work + shares - 1) / shares);
}

void SharePartition::order_stored(std::span<const StateBatch> changes) {
  bool frees = look_ahead_is_full() || unstored_before_order_ > 0;
  unstored_before_order_ = std::max<int64_t>(0, unstored_before_order_ - std::ssize(changes));
  for (const StateBatch& change : changes) {
    if (change.progress.stage != Progress::Stage::kComplete) continue;
    frees |= order_->stored(change.first, change.end);
  }
  if (frees) ++version_;
}

// ---- The look-ahead ----

bool SharePartition::look_ahead_is_full() const {
  return order_->size() >= settings_.partition_max_waiting_records ||
         order_->ends_with_unknown_key();
}

int64_t SharePartition::first_unfinished(int64_t from) const {
  from = std::max(from, start());
  const Range range = ranges_.at(from);
  return range.value.phase == Phase::kDone ? range.end : from;
}

auto SharePartition::next_scan() const -> std::optional<Read> {
  // A scan has a fixed cost, so it takes at least this fraction of the limit.
  constexpr int64_t kScansPerLookAhead = 8;
  if (order_ == nullptr) return std::nullopt;
  const bool waits = delay_ != nullptr && delay_->waits_until().has_value();
  if (const int64_t first = delay_ == nullptr || waits ? kEndless : first_delayed();
      first < order_->end()) {
    return Read{first, std::min(order_->end() - first, kMaxScanRecords)};
  }
  const int64_t from = scan_start();
  if (look_ahead_is_full() || (waits && from >= delay_horizon())) return std::nullopt;
  const int64_t limit = settings_.partition_max_waiting_records;
  const int64_t wanted = std::max(limit - order_->size(), limit / kScansPerLookAhead);
  return Read{from, std::min(wanted, kMaxScanRecords)};
}

int64_t SharePartition::scan_end(int64_t from, std::span<const LogBatch> batches, Now now) {
  const int64_t end = advance_delay(from, batches, now);
  if (from >= look_ahead_end()) return end;
  ++version_;  // records in the look-ahead may have become due
  return from;
}

// A lock on such an offset may still be released, and the offset must then be ready.
void SharePartition::look_past(int64_t end) {
  const int64_t from = order_->end();
  ranges_.for_each(from, end, [&](const Range& part) {
    if (part.value.phase != Phase::kAcquired) return;
    for (int64_t offset = part.first; offset < part.end; ++offset) {
      order_->add(offset, kNoKey, /*acquirable=*/false);
    }
  });
  order_->extend_to(end);
}

void SharePartition::look_ahead(const KeyScan& scan) {
  // The settings may have changed since the scan began.
  if (order_ == nullptr) return;
  const bool extends = scan.from <= scan_start() && !order_->ends_with_unknown_key();
  const int64_t end = extends ? scan.end : std::min(scan.end, order_->end());
  int64_t covered = scan.from;
  const auto skip_to = [&](int64_t to) {
    // A completion that reached beyond the look-ahead would hold back the records within it.
    skip(covered, std::min(to, order_->end()));
    skip(order_->end(), to);
    look_past(to);
  };
  for (const auto& [offset, key, removed] : scan.records) {
    if (offset >= end) break;
    skip_to(offset);
    covered = offset + 1;
    if (offset >= order_->end()) {
      const Phase state = phase(offset);
      if (state != Phase::kDone) order_->add(offset, key, is_acquirable(state));
    }
    if (removed > 0) order_->confirm(offset, removed);
  }
  skip_to(end);
  ++version_;
}

int64_t SharePartition::first_to_rescan(int64_t first, int64_t end,
                                        std::span<const LogBatch> batches) const {
  auto batch = std::ranges::upper_bound(batches, first, {}, &LogBatch::end);
  for (; batch != batches.end() && batch->first < end; ++batch) {
    if (batch->removed == 0) continue;
    ranges_.for_each(
        std::max(first, batch->first), std::min(end, batch->end), [&](const Range& part) {
          if (part.first >= end || !is_skippable(part.value.phase)) return;
          const int64_t found = order_->first_unconfirmed(part.first, part.end, batch->removed);
          if (found < part.end) end = found;
        });
  }
  return end;
}

std::optional<int64_t> SharePartition::check_log(int64_t from, std::span<const LogBatch> batches) {
  if (order_ == nullptr) return std::nullopt;
  const int64_t end = std::min(batches.back().end, order_->end());
  skip_gaps(from, end, batches);
  const int64_t first = first_to_rescan(from, end, batches);
  return first < end ? std::optional(first) : std::nullopt;
}

bool SharePartition::holds_records() const {
  return order_ != nullptr && order_->size() > order_->ready_count() + count(Phase::kAcquired);
}

int64_t SharePartition::crowded_size() const {
  return std::min<int64_t>(settings_.partition_max_waiting_records, memory_limit_) * 9 / 10;
}

bool SharePartition::look_ahead_is_crowded() const {
  return order_ != nullptr && order_->size() >= crowded_size();
}

kafka::HeldKey SharePartition::held_key() const {
  if (!look_ahead_is_crowded()) return {};
  const kafka::HeldKey longest = order_->longest_queue();
  const bool full = look_ahead_is_full() || order_->size() >= memory_limit_;
  const bool stalled = full && order_->ready_count() + count(Phase::kAcquired) == 0;
  return longest.records > 1 && (stalled || longest.records >= crowded_size()) ? longest
                                                                               : kafka::HeldKey{};
}

}  // namespace barnabas::share
