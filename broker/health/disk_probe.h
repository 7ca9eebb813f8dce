// Measures the sync latency of one log directory: by its flush rounds, and by a small sync of its
// own while there are none. It never waits for the disk.
//
// Used on the metadata loop.

#pragma once

#include <optional>

#include "broker/directories/log_dir.h"
#include "broker/health/latency_window.h"
#include "common/metrics/histogram.h"
#include "common/task_scope.h"

namespace barnabas::health {

class DiskProbe {
 public:
  // An idle disk must notice a stall of the whole machine before a busy one is blamed for it.
  static constexpr Duration kProbeIdleEvery = std::chrono::seconds(1);

  DiskProbe(const directories::LogDir& dir, Executor& loop);

  // Call every kSampleEvery. `pause`: how late the call is.
  void tick(Duration pause);
  void add_to(proto::HealthReport& report) const;

 private:
  void probe();

  const directories::LogDir& dir_;
  Executor& loop_;
  LatencyWindow window_;
  Histogram::Snapshot rounds_;  // at the last tick
  Instant measured_at_;         // when a round was last seen, or a probe began
  std::optional<Instant> probing_since_;
  std::optional<Duration> probe_took_;  // since the last tick
  TaskScope tasks_{loop_};
};

}  // namespace barnabas::health
