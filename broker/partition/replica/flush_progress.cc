#include "broker/partition/replica/flush_progress.h"

#include <algorithm>

namespace barnabas::partition {

void FlushProgress::appended(uint64_t bytes, Outcome& outcome) {
  appended_bytes_ += bytes;
  // In `replicated` mode, flush only in large steps (and on every tick).
  constexpr uint64_t kLazyBytes = uint64_t{64} << 20;
  if (replica_.core().durable() || unflushed_bytes() > kLazyBytes) outcome.dirty = true;
  // The regular tick is frequent enough for a longer flush.ms.
  constexpr int64_t kTickMs = 1000;
  if (overdue() || replica_.settings().flush_ms < kTickMs) outcome.dirty = true;
}

bool FlushProgress::overdue() const {
  const int64_t limit = replica_.settings().flush_messages;
  return limit != INT64_MAX &&
         replica_.log().end().value() - replica_.log().durable_end().value() >= limit;
}

void FlushProgress::log_restarted(Outcome& outcome) {
  new_start_ = NewStart::kMade;
  outcome.dirty = true;
}

std::optional<storage::FlushWork> FlushProgress::begin_flush(size_t journal_room) {
  // A fenced replica still flushes: it may have acknowledged records that only the journal holds.
  if (!replica_.has_log()) return std::nullopt;
  flushing_bytes_ = appended_bytes_;
  // Flushes in `replicated` mode bypass the journal, because no request waits for the disk.
  if (!replica_.core().durable() || unflushed_bytes() > storage::kMaxJournaledBytes)
    journal_room = 0;
  std::optional<storage::FlushWork> work =
      replica_.log().begin_flush(std::min(journal_room, storage::kMaxJournaledBytes));
  if (work.has_value()) {
    if (work->journal.has_value()) {
      work->journal->log = {replica_.context().id.topic, replica_.context().id.index};
    }
    work->bytes = unflushed_bytes();
    if (new_start_ == NewStart::kMade) new_start_ = NewStart::kInFlight;
  }
  return work;
}

void FlushProgress::flushed(const storage::FlushTicket& ticket, const absl::Status& status,
                            Outcome& outcome) {
  const bool moved = replica_.log().complete_flush(ticket, status);
  if (!status.ok()) return replica_.flush_failed(status, outcome);
  replica_.require(flushing_bytes_ <= appended_bytes_, "more was flushed than appended");
  flushed_bytes_ = std::max(flushed_bytes_, flushing_bytes_);
  if (replica_.log().has_staged_segments()) outcome.dirty = true;
  if (moved) {
    replica_.core().flushed(replica_.log_view(), replica_.clock().now(), outcome.effects);
    if (replica_.core().role() == Role::kFollowing) outcome.follower_news = true;
  }
  if (new_start_ == NewStart::kInFlight) {
    new_start_ = NewStart::kNone;
    if (replica_.core().role() == Role::kFollowing) outcome.follower_news = true;
  }
}

}  // namespace barnabas::partition
