// Counts the records of a benchmark: in total, after the warm-up, and per reporting interval.
// The caller passes the time.

#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>

#include "cli/commands/bench/latency_histogram.h"

namespace barnabas::cli::bench {

inline constexpr double kMebibyte = 1024 * 1024;

inline double to_seconds(Duration time) { return static_cast<double>(time.count()) / 1e6; }
// 0 if no time has passed.
inline double per_second(double amount, Duration time) {
  return time.count() > 0 ? amount / to_seconds(time) : 0;
}

// Travels with a record, so that its receiver can compute the latency.
struct Stamp {
  Instant sent;
  bool steady = false;  // the record follows a warm-up

  uint64_t pack() const {
    return static_cast<uint64_t>(sent.time_since_epoch().count()) << 1 | (steady ? 1 : 0);
  }
  static Stamp unpack(uint64_t bits) {
    return {Instant(Duration(static_cast<int64_t>(bits) >> 1)), (bits & 1) != 0};
  }
};

struct Measurement {
  Duration elapsed{};
  Duration rebalancing{};  // spent waiting for a group's assignment
  int64_t records = 0;
  int64_t bytes = 0;
  LatencyHistogram latency;

  double mebibytes() const { return static_cast<double>(bytes) / kMebibyte; }
  double records_per_second() const { return per_second(static_cast<double>(records), elapsed); }
  double mebibytes_per_second() const { return per_second(mebibytes(), elapsed); }
};

struct Totals {
  Measurement all;
  std::optional<Measurement> steady;  // without the warm-up
};

struct Reporting {
  Duration interval = std::chrono::seconds(1);
  bool when_idle = true;  // false: an interval without records lasts until the next record
  std::function<void(const Measurement& interval, const Totals& so_far)> report = {};
};

class Meter {
 public:
  Meter(Instant start, Reporting reporting);

  void add(size_t bytes);
  void add(size_t bytes, Stamp stamp, Instant now);
  void add_rebalance(Duration time);
  // Reports the current interval if it is over.
  void tick(Instant now);

  int64_t records() const { return totals_.all.records; }
  const Totals& totals(Instant end);

 private:
  const Reporting reporting_;
  const Instant start_;
  Instant steady_start_ = Instant::max();
  Instant interval_start_;
  Measurement interval_;
  Totals totals_;
};

}  // namespace barnabas::cli::bench
