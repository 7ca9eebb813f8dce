#include "broker/health/latency_window.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <vector>

namespace barnabas::health {
namespace {

uint32_t reported_microseconds(Duration time) {
  return static_cast<uint32_t>(std::min<int64_t>(time.count(), UINT32_MAX));
}

// Zero if there are fewer values.
Duration nth_highest(std::vector<Duration>& values, size_t n) {
  if (values.size() < n) return Duration::zero();
  const auto nth = values.begin() + static_cast<std::ptrdiff_t>(n - 1);
  std::ranges::nth_element(values, nth, std::greater());
  return *nth;
}

}  // namespace

void LatencyWindow::sample(std::optional<Duration> completed, Duration waiting, Duration pause) {
  const auto discounted = [pause](Duration time) {
    return std::max(time - pause, Duration::zero());
  };
  if (completed.has_value()) last_completed_ = completed = discounted(*completed);
  if (!last_completed_.has_value() && waiting == Duration::zero()) return;
  const Duration wait = std::max(last_completed_.value_or(Duration::zero()), discounted(waiting));
  samples_.push_back({wait, completed});
  if (samples_.size() > kLongSamples) samples_.pop_front();
}

std::optional<proto::HealthReport::Latency> LatencyWindow::summary() const {
  if (samples_.size() < kShortSamples) return std::nullopt;
  Duration least = Duration::max();
  Duration sum{0};
  bool stuck = true;
  for (size_t i = samples_.size() - kShortSamples; i < samples_.size(); ++i) {
    least = std::min(least, samples_[i].wait);
    sum += samples_[i].wait;
    stuck &= !samples_[i].completed.has_value();
  }
  std::vector<Duration> waits;
  std::vector<Duration> completions;
  for (const Sample& one : samples_) {
    waits.push_back(one.wait);
    if (one.completed.has_value()) completions.push_back(*one.completed);
  }
  proto::HealthReport::Latency out;
  out.set_least(reported_microseconds(least));
  out.set_mean(reported_microseconds(sum / static_cast<int64_t>(kShortSamples)));
  out.set_stuck(stuck && least >= kSuspectLatency);
  out.set_median(reported_microseconds(nth_highest(waits, kLongSamples / 2)));
  out.set_repeated(reported_microseconds(nth_highest(completions, kRepeats)));
  out.set_peak(reported_microseconds(nth_highest(waits, 1)));
  return out;
}

}  // namespace barnabas::health
