#include "broker/replication/rate_limit.h"

#include <algorithm>

namespace barnabas::replication {
namespace {

constexpr int64_t kResponsesPerSecond = 20;
// Unused time that a transfer may make up for, so that round trips do not lower the rate.
constexpr Duration kRateCredit = std::chrono::milliseconds(100);
constexpr Duration kLargestDebt = std::chrono::hours(24 * 365);

Duration scaled(Duration time, double factor) {
  const double ticks = static_cast<double>(time.count()) * factor;
  return Duration(static_cast<int64_t>(std::min(ticks, static_cast<double>(kLargestDebt.count()))));
}

}  // namespace

void RateLimit::set_rate(const metadata::TopicPartition& id, int64_t rate) {
  MutexLock lock(mutex_);
  if (rate == 0) {
    rates_.erase(id);
    return;
  }
  if (std::exchange(rates_[id], rate) == rate || rate <= charged_rate_ || charged_rate_ == 0)
    return;
  // Rescale the debt, so that a very low rate has no effect after it is raised.
  owed_ = scaled(owed_, static_cast<double>(charged_rate_) / static_cast<double>(rate));
  charged_rate_ = rate;
}

size_t RateLimit::response_bytes(const metadata::TopicPartition& id) const {
  MutexLock lock(mutex_);
  const auto found = rates_.find(id);
  return found == rates_.end() ? SIZE_MAX
                               : static_cast<size_t>(found->second / kResponsesPerSecond) + 1;
}

Duration RateLimit::debt(Instant now) const {
  if (charged_rate_ == 0) return -kRateCredit;
  return std::max<Duration>(owed_ - (now - charged_at_), -kRateCredit);
}

void RateLimit::charge(const metadata::TopicPartition& id, size_t bytes, Instant now) {
  if (bytes == 0) return;
  MutexLock lock(mutex_);
  const auto found = rates_.find(id);
  if (found == rates_.end()) return;
  const double seconds = static_cast<double>(bytes) / static_cast<double>(found->second);
  owed_ = std::min(debt(now) + scaled(std::chrono::seconds(1), seconds), kLargestDebt);
  charged_at_ = now;
  charged_rate_ = found->second;
}

Duration RateLimit::pause(Instant now) const {
  MutexLock lock(mutex_);
  return rates_.empty() ? Duration::zero() : std::clamp(debt(now), Duration::zero(), kLongestPause);
}

bool RateLimit::is_exhausted(Instant now) const {
  MutexLock lock(mutex_);
  return !rates_.empty() && debt(now) > kLongestPause;
}

}  // namespace barnabas::replication
