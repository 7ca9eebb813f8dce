// The recent latency of one disk or peer, as one sample for each tick. An operation counts while it
// is in progress, so one that hangs shows as soon as a slow one would. Pure.

#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <optional>
#include <vector>

#include "common/clock.h"
#include "proto/session.pb.h"

namespace barnabas::health {

inline constexpr Duration kSampleEvery = std::chrono::milliseconds(250);
// The controller's lowest threshold. A disk or peer that is this slow is probed at every tick.
inline constexpr Duration kSuspectLatency = std::chrono::milliseconds(50);

class LatencyWindow {
 public:
  static constexpr size_t kShortSamples = 8;
  static constexpr size_t kLongSamples = 40;
  static constexpr size_t kSteadySamples = 60;
  static constexpr size_t kStallSamples = 160;
  static constexpr size_t kRepeats = 4;
  // Consecutive samples of at least this latency are one stall.
  static constexpr Duration kStall = std::chrono::milliseconds(250);

  // `completed`: the latency of the operations that have completed since the last tick. `waiting`:
  // the age of the one in progress. The last completed latency holds until there is a newer one.
  // `pause`: how late this tick is, which says nothing about the disk or the peer.
  void sample(std::optional<Duration> completed, Duration waiting, Duration pause);
  void clear() { *this = {}; }

  bool is_suspect() const { return !samples_.empty() && samples_.back().wait >= kSuspectLatency; }
  // nullopt until there are kShortSamples.
  std::optional<proto::HealthReport::Latency> summary() const;

 private:
  struct Sample {
    Duration wait;
    std::optional<Duration> completed;
  };

  // The waits of the last `count` samples.
  std::vector<Duration> last_waits(size_t count) const;
  // The highest wait of each stall.
  std::vector<Duration> stalls() const;

  std::optional<Duration> last_completed_;
  std::deque<Sample> samples_;
};

}  // namespace barnabas::health
