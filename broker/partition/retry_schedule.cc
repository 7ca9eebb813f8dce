#include "broker/partition/retry_schedule.h"

#include <algorithm>

namespace barnabas::partition {

void RetrySchedule::failed(const metadata::TopicPartition& id, Instant now) {
  const auto [found, is_new] = entries_.try_emplace(id);
  Entry& entry = found->second;
  if (is_new) {
    entry.due = now + kFirstDelay;
  } else if (entry.back_since.has_value()) {
    entry.back_since.reset();
    entry.attempts.reset();
    entry.due = now + entry.relapses.next();
  } else {
    entry.due = now + entry.attempts.next();
  }
}

void RetrySchedule::returned(const metadata::TopicPartition& id, Instant now) {
  if (const auto found = entries_.find(id); found != entries_.end()) found->second.back_since = now;
}

Duration RetrySchedule::wait(const metadata::TopicPartition& id, Instant now) const {
  const auto found = entries_.find(id);
  if (found == entries_.end() || found->second.back_since.has_value()) return Duration::zero();
  return std::max<Duration>(found->second.due - now, Duration::zero());
}

}  // namespace barnabas::partition
