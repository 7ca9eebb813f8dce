#include "broker/partition/disk_watch.h"

#include <glog/logging.h>

#include <algorithm>

namespace barnabas::partition {

void DiskWatch::step(Instant now, const Observation& seen) {
  CHECK_GE(seen.syncs.completed, before_.completed);
  const bool excused = std::exchange(after_pause_, false);
  // Checkpoints that complete do not excuse a flush that hangs on one file.
  if (excused || seen.syncs.completed != before_.completed) flush_progress_ = any_progress_ = now;
  if (seen.syncs.completed_waiting != before_.completed_waiting) any_progress_ = now;
  before_ = seen.syncs;
  stalled_ = std::max(std::min(seen.flush_wait, now - flush_progress_),
                      std::min(seen.file_wait, now - any_progress_) - kFileJobAllowance);

  const Duration slowest = std::max(seen.syncs.slowest, stalled_);
  if (!excused && slowest >= kSlowSync) slow_steps_.emplace_back(now, slowest);
  while (!slow_steps_.empty() && now - slow_steps_.front().first > kWindow) slow_steps_.pop_front();
}

Duration DiskWatch::slow_sync() const {
  Duration slowest{0};
  if (slow_steps_.size() < kSlowSteps) return slowest;
  for (const auto& [at, took] : slow_steps_) slowest = std::max(slowest, took);
  return slowest;
}

}  // namespace barnabas::partition
