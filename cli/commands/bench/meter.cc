#include "cli/commands/bench/meter.h"

#include <algorithm>
#include <utility>

namespace barnabas::cli::bench {
namespace {

void count_record(Measurement& measurement, size_t bytes) {
  ++measurement.records;
  measurement.bytes += static_cast<int64_t>(bytes);
}

}  // namespace

Meter::Meter(Instant start, Reporting reporting)
    : reporting_(std::move(reporting)), start_(start), interval_start_(start) {}

void Meter::add(size_t bytes) {
  count_record(totals_.all, bytes);
  count_record(interval_, bytes);
}

void Meter::add(size_t bytes, Stamp stamp, Instant now) {
  add(bytes);
  const Duration latency = now - stamp.sent;
  totals_.all.latency.add(latency);
  interval_.latency.add(latency);
  if (!stamp.steady) return;
  if (!totals_.steady.has_value()) totals_.steady = Measurement();
  steady_start_ = std::min(steady_start_, stamp.sent);
  count_record(*totals_.steady, bytes);
  totals_.steady->latency.add(latency);
}

void Meter::add_rebalance(Duration time) {
  totals_.all.rebalancing += time;
  interval_.rebalancing += time;
}

void Meter::tick(Instant now) {
  if (now - interval_start_ < reporting_.interval) return;
  if (interval_.records == 0 && !reporting_.when_idle) return;
  interval_.elapsed = now - std::exchange(interval_start_, now);
  if (reporting_.report) reporting_.report(interval_, totals(now));
  interval_ = Measurement();
}

const Totals& Meter::totals(Instant end) {
  totals_.all.elapsed = end - start_;
  if (totals_.steady.has_value()) totals_.steady->elapsed = end - steady_start_;
  return totals_;
}

}  // namespace barnabas::cli::bench
