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

  static void go_on(std::shared_ptr<Round> self) {
    Executor& loop = self->loop;
    loop.post([self = std::move(self)]() mutable {
      if (*self->stopped) return;
      const std::vector<Shell>& all = *self->partitions;
      while (self->next < all.size() && !all[self->next]->is_compacted()) ++self->next;
      if (self->next >= all.size()) return self->done(0, self->io_bytes);
      if (self->io_bytes > self->io_bytes_max) return self->done(self->next, self->io_bytes);
      all[self->next++]->compact(
          self->disk, self->keys_bytes, [&self] { return self->stopped->load(); }, self->io_bytes);
      go_on(std::move(self));
    });
  }
};

void CompactionScheduler::tick(Shells here, Instant now) {
  if (options_.background == nullptr || !due_.has_value() || now < *due_) return;
  due_.reset();
  if (skipped_.has_value()) {
    auto others = std::make_shared<std::vector<Shell>>(*here);
    std::erase_if(*others, [this](const Shell& shell) { return shell->id() == skipped_; });
    here = std::move(others);
  }
  auto done = [this, now, &loop = loop_, alive = std::weak_ptr<char>(alive_)](size_t next,
                                                                              uint64_t io_bytes) {
    loop.post([this, now, alive, next, io_bytes] {
      if (alive.lock() == nullptr) return;
      next_ = next;
      constexpr std::chrono::seconds kLongestThrottle = std::chrono::hours(24 * 365);
      const std::chrono::seconds throttle(
          io_bytes / static_cast<uint64_t>(options_.compaction_bytes_per_second));
      const Duration pause = next == 0 ? options_.compaction_pause : Duration::zero();
      due_ = std::max<Instant>(options_.environment.clock.now() + pause,
                               now + std::min(throttle, kLongestThrottle));
    });
  };
  Round::go_on(std::make_shared<Round>(
      Round{std::move(here), stopped_, options_.compaction_keys_bytes, disk_, *options_.background,
            std::move(done), static_cast<uint64_t>(options_.compaction_bytes_per_second), next_}));
}

}  // namespace barnabas::partition
