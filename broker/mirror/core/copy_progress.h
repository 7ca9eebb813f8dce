// How far one partition's copy is behind its source. Pure.
#pragma once

#include <algorithm>
#include <optional>

#include "common/clock.h"
#include "common/ids.h"

namespace barnabas::mirror {

class CopyProgress {
 public:
  // The copy counts as current for this long after a response that showed no lag.
  static constexpr std::chrono::milliseconds kCurrentFor{3000};

  // The source's high watermark was `end` at `time`, or later. The copy is committed up to
  // `copied`.
  void saw(Offset end, WallTime time, Offset copied) {
    source_end_ = end;
    committed(copied);
    if (target_.has_value()) return;
    target_ = {end, time};
    committed(copied);
  }
  void committed(Offset copied) {
    if (!target_.has_value() || copied < target_->end) return;
    synced_ = std::max(synced_.value_or(target_->time), target_->time);
    target_.reset();
  }
  void appended(int64_t newest_ms) { newest_ms_ = std::max(newest_ms_, newest_ms); }

  // About once a second.
  void measure_gain(Offset copied, Instant now) {
    constexpr double kWeightOfNewest = 0.3;
    if (source_end_ == kNoOffset) return;
    const int64_t lag = lag_records(copied);
    if (measured_at_.has_value() && now > *measured_at_) {
      const double gain = static_cast<double>(measured_lag_ - lag) /
                          std::chrono::duration<double>(now - *measured_at_).count();
      gain_ = lag == 0 ? 0 : gain_.value_or(gain) + kWeightOfNewest * (gain - gain_.value_or(gain));
    }
    measured_lag_ = lag;
    measured_at_ = now;
  }

  Offset source_end() const { return source_end_; }
  int64_t lag_records(Offset copied) const {
    return std::max<int64_t>(distance(copied, source_end_), 0);
  }
  // The copy holds all that the source had at this time.
  std::optional<WallTime> synced() const { return synced_; }
  // The age of the source's state that the copy shows; -1: not known. Until it has caught up once,
  // that is the age of its newest record.
  int64_t lag_ms(Offset copied, WallTime now) const {
    if (synced_.has_value()) {
      return lag_records(copied) == 0 && now - *synced_ < kCurrentFor
                 ? 0
                 : std::max<int64_t>((now - *synced_).count(), 0);
    }
    return newest_ms_ < 0 ? -1 : std::max<int64_t>(now.time_since_epoch().count() - newest_ms_, 0);
  }
  // Records per second by which the lag shrinks.
  double gain() const { return gain_.value_or(0); }

 private:
  struct Target {
    Offset end;
    WallTime time;
  };

  Offset source_end_ = kNoOffset;
  std::optional<Target> target_;
  std::optional<WallTime> synced_;
  int64_t newest_ms_ = -1;
  std::optional<Instant> measured_at_;
  int64_t measured_lag_ = 0;
  std::optional<double> gain_;
};

}  // namespace barnabas::mirror
