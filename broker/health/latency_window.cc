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
Duration nth_highest(std::vector<Duration> values, size_t n) {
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
  if (samples_.size() > kStallSamples) samples_.pop_front();
}

std::vector<Duration> LatencyWindow::last_waits(size_t count) const {
  std::vector<Duration> waits;
  for (size_t i = samples_.size() - std::min(count, samples_.size()); i < samples_.size(); ++i) {
    waits.push_back(samples_[i].wait);
  }
  return waits;
}

std::vector<Duration> LatencyWindow::stalls() const {
  std::vector<Duration> heights;
  bool was_stalled = false;
  for (const Sample& one : samples_) {
    const bool is_stalled = one.wait >= kStall;
    if (is_stalled && !was_stalled) heights.emplace_back(0);
    if (is_stalled) heights.back() = std::max(heights.back(), one.wait);
    was_stalled = is_stalled;
  }
  return heights;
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
  const std::vector<Duration> waits = last_waits(kLongSamples);
  std::vector<Duration> completions;
  for (size_t i = samples_.size() - waits.size(); i < samples_.size(); ++i) {
    const Sample& one = samples_[i];
    if (one.completed.has_value()) completions.push_back(*one.completed);
  }
  proto::HealthReport::Latency out;
  out.set_least(reported_microseconds(least));
  out.set_mean(reported_microseconds(sum / static_cast<int64_t>(kShortSamples)));
  out.set_stuck(stuck && least >= kSuspectLatency);
  out.set_median(reported_microseconds(nth_highest(waits, kLongSamples / 2)));
  out.set_repeated(reported_microseconds(nth_highest(completions, kRepeats)));
  out.set_peak(reported_microseconds(nth_highest(waits, 1)));
  out.set_steady(
      reported_microseconds(nth_highest(last_waits(kSteadySamples), kSteadySamples * 9 / 10)));
  out.set_recurring(reported_microseconds(nth_highest(stalls(), kRepeats)));
  out.set_longest(reported_microseconds(std::ranges::max(samples_, {}, &Sample::wait).wait));
  return out;
}

}  // namespace barnabas::health
