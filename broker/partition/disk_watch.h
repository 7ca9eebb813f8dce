// Tells a slow disk from one that hangs (S20). A pure state machine, stepped about once a second.
//
//   slow  at least kSlowSteps steps within kWindow saw a sync of kSlowSync or longer: a warning
//   hung  work has waited for longer than the limit, and not one sync call returned meanwhile
//
// A flush of a thousand logs may take far longer than the limit on a disk that is merely slow.

#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "common/clock.h"
#include "storage/disk/disk.h"

namespace barnabas::partition {

class DiskWatch {
 public:
  static constexpr Duration kSlowSync = std::chrono::milliseconds(500);
  static constexpr Duration kWindow = std::chrono::seconds(60);
  static constexpr size_t kSlowSteps = 3;
  // A job on the files thread also computes and makes other calls than syncs, so it gets longer.
  static constexpr Duration kFileJobAllowance = std::chrono::seconds(20);

  struct Observation {
    storage::SyncActivity syncs;
    Duration flush_wait{0};  // how long the oldest unflushed records have waited
    Duration file_wait{0};   // how long the current checkpoint or replica creation has taken
  };

  void step(Instant now, const Observation& seen);
  // The process has stood still (SIGSTOP, a paused virtual machine) or a loop was busy, so the next
  // step's waits say nothing about the disk.
  void discount_process_pause() { after_pause_ = true; }

  // How long work has waited without progress, as of the last step.
  Duration stalled() const { return stalled_; }
  // The slowest recent sync if the disk is slow, else zero.
  Duration slow_sync() const;

 private:
  bool after_pause_ = true;
  storage::SyncActivity before_;
  Instant flush_progress_;  // when a sync call of a flush was last seen to return
  Instant any_progress_;
  Duration stalled_{0};
  std::deque<std::pair<Instant, Duration>> slow_steps_;
};

}  // namespace barnabas::partition
