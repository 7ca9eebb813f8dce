#include "storage/log/state/flush_state.h"

#include <glog/logging.h>

#include <algorithm>
#include <atomic>
#include <utility>

#include "common/probe.h"

namespace barnabas::storage {
namespace {

bool predates_truncation(const FlushTicket& ticket, uint64_t generation) {
  INJECTED_BUG("storage: an old flush completion counts", return false);
  return ticket.generation != generation;
}

}  // namespace

FlushState::FlushState() {
  // Unique only within this process, which is enough: flush tickets do not outlive it.
  static std::atomic<uint64_t> last = 0;
  incarnation_ = ++last;
}

void FlushState::truncated(Offset end) {
  ++generation_;
  early_name_.reset();
  last_.reset();
  if (durable_end_ > end) last_durable_.reset();
  durable_end_ = std::min(durable_end_, end);
  file_synced_end_ = std::min(file_synced_end_, end);
  void_journal_from(end);
}

void FlushState::void_journal_from(Offset offset) {
  void_from_ = std::min(void_from_.value_or(offset), offset);
}

bool FlushState::name_is_durable(const Segment& segment) const {
  return durable_end_ > segment.base() ||
         (has_early_name(segment.base()) && early_name_->state == Name::kDurable);
}

void FlushState::advance_early_name(Name from, Name to) {
  if (early_name_.has_value() && early_name_->state == from) early_name_->state = to;
}

std::optional<FlushWork> FlushState::begin_journal_round(const Buffer& batches, Offset end) {
  if (!last_durable_.has_value()) return std::nullopt;
  FlushWork work;
  work.ticket = {incarnation_, generation_, end, /*journaled=*/true, last_};
  work.journal = {.log = {}, .first = durable_end_, .before = *last_durable_, .batches = batches};
  // A later void entry would cancel this entry too. Older stale ones fail the link check (S22).
  void_from_.reset();
  return work;
}

FlushWork FlushState::begin_sync_round(Offset to, Offset end, bool has_journal) {
  advance_early_name(Name::kMade, Name::kInFlight);
  FlushWork work;
  work.ticket = {incarnation_, generation_, to, /*journaled=*/false,
                 to == end ? last_ : std::nullopt};
  // Keep the journal's batches below void_from_: until this round ends, they may be the only copy.
  if (has_journal && void_from_.has_value()) {
    work.journal = {.log = {}, .first = *void_from_, .before = {}, .batches = {}};
    void_from_.reset();
  }
  return work;
}

bool FlushState::complete(const FlushTicket& ticket) {
  const bool current = ticket.generation == generation_;
  if (current && !ticket.journaled) {
    file_synced_end_ = std::max(file_synced_end_, ticket.end);
    advance_early_name(Name::kInFlight, Name::kDurable);
  }
  if (predates_truncation(ticket, generation_)) {
    reached("storage: a flush completion was too old to count");
    return false;
  }
  if (ticket.end <= durable_end_) return false;
  durable_end_ = ticket.end;
  last_durable_ = ticket.last;
  return true;
}

FilePtr PageCacheAdvice::take_write_back(const Segment& active) {
  constexpr uint64_t kWriteBackEvery = uint64_t{1} << 20;
  if (active.size() < written_back_) written_back_ = 0;  // that was the previous segment
  if (active.size() - written_back_ < kWriteBackEvery) return nullptr;
  written_back_ = active.size();
  return active.file().value_or(nullptr);
}

// Selects pages to evict from the page cache. A follower's log is not read until it leads, and then
// only near its end. The memory is better used for leaders' consumers, or reused for the next
// appends: a page that was never touched, or was returned to the VM's host, costs as much to obtain
// as the write itself.
FlushWork::Pages PageCacheAdvice::take_unread_pages(const Segment& active) {
  constexpr uint64_t kKept = uint64_t{16} << 20;
  // The page cache uses aligned folios up to this size, and keeps one that a range covers partly.
  constexpr uint64_t kAtOnce = uint64_t{2} << 20;
  const uint64_t size = active.size();
  if (size < eviction_checked_to_) eviction_checked_to_ = 0;  // another segment, or a shorter one
  if (size < eviction_checked_to_ + kKept + kAtOnce) return {};
  const uint64_t from = std::exchange(eviction_checked_to_, (size - kKept) / kAtOnce * kAtOnce);
  if (std::exchange(read_, false) || !copied_) return {};
  return {active.file().value_or(nullptr), from, eviction_checked_to_};
}

}  // namespace barnabas::storage
