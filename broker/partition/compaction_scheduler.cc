#include "broker/partition/compaction_scheduler.h"

#include <algorithm>

namespace barnabas::partition {

// Visits all compacted partitions in turn; one that is not dirty enough takes microseconds. Each
// partition is a separate task, because the same thread also creates the journal's files.
struct CompactionScheduler::Round {
  const Shells partitions;
  const std::shared_ptr<std::atomic<bool>> stopped;
  const size_t keys_bytes;
  storage::Disk& disk;
  Executor& loop;
  absl::AnyInvocable<void(size_t next, uint64_t io_bytes)> done;
  const uint64_t io_bytes_max;  // the round pauses after the partition that exceeds this
  size_t next = 0;
  uint64_t io_bytes = 0;

  static void compact_next(std::shared_ptr<Round> self) {
    Executor& loop = self->loop;
    loop.post([self = std::move(self)]() mutable {
      if (*self->stopped) return;
      const std::vector<Shell>& all = *self->partitions;
      while (self->next < all.size() && !all[self->next]->is_compacted()) ++self->next;
      if (self->next >= all.size()) return self->done(0, self->io_bytes);
      if (self->io_bytes > self->io_bytes_max) return self->done(self->next, self->io_bytes);
      all[self->next++]->compact(
          self->disk, self->keys_bytes, [&self] { return self->stopped->load(); }, self->io_bytes);
      compact_next(std::move(self));
    });
  }
};

// By the current settings, so that a change shortens a pause that has begun.
bool CompactionScheduler::is_due(Instant now) const {
  if (!last_.has_value()) return true;
  const UpkeepSettings& settings = *options_.environment.upkeep;
  constexpr std::chrono::seconds kLongestThrottle = std::chrono::hours(24 * 365);
  const std::chrono::seconds throttle(last_->io_bytes / settings.compaction_bytes_per_second);
  const Duration pause = next_ == 0 ? settings.compaction_pause.load() : Duration::zero();
  return now >= last_->ended + pause && now >= last_->began + std::min(throttle, kLongestThrottle);
}

void CompactionScheduler::tick(Shells here, Instant now) {
  if (options_.background == nullptr || is_running_ || !is_due(now)) return;
  is_running_ = true;
  if (skipped_.has_value()) {
    auto others = std::make_shared<std::vector<Shell>>(*here);
    std::erase_if(*others, [this](const Shell& shell) { return shell->id() == skipped_; });
    here = std::move(others);
  }
  auto done = tasks_.on_loop([this, now](size_t next, uint64_t io_bytes) {
    next_ = next;
    is_running_ = false;
    last_ = {now, options_.environment.clock.now(), io_bytes};
  });
  const UpkeepSettings& settings = *options_.environment.upkeep;
  Round::compact_next(std::make_shared<Round>(
      Round{std::move(here), stopped_, settings.compaction_keys_bytes, disk_, *options_.background,
            std::move(done), settings.compaction_bytes_per_second, next_}));
}

}  // namespace barnabas::partition
