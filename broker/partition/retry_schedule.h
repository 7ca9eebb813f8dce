// When each offline replica is tried again. The delay grows with each failed attempt, and much
// further with each relapse, because a replica that returns costs a leader epoch and may cost a
// copy.
//
// Pure: no clock, no lock, no I/O.

#pragma once

#include <chrono>
#include <map>
#include <optional>

#include "common/backoff.h"
#include "metadata/image.h"

namespace barnabas::partition {

class RetrySchedule {
 public:
  // Named limits.
  static constexpr Duration kFirstDelay = std::chrono::seconds(1);
  static constexpr Duration kMaxAttemptDelay = std::chrono::seconds(30);
  static constexpr Duration kMaxRelapseDelay = std::chrono::minutes(15);
  static constexpr Duration kForgetAfter = std::chrono::hours(1);  // in service

  // The replica has gone offline, or an attempt to bring it back has failed.
  void failed(const metadata::TopicPartition& id, Instant now);
  void returned(const metadata::TopicPartition& id, Instant now);
  // Zero if an attempt is due, or the replica is not offline.
  Duration wait(const metadata::TopicPartition& id, Instant now) const;
  // Drops the replicas that have long been in service, and those for which `is_gone` holds.
  template <class IsGone>
  void forget(Instant now, IsGone is_gone) {
    std::erase_if(entries_, [&](const auto& entry) {
      const std::optional<Instant>& back = entry.second.back_since;
      return (back.has_value() && now - *back >= kForgetAfter) || is_gone(entry.first);
    });
  }

 private:
  struct Entry {
    Backoff attempts{2 * kFirstDelay, kMaxAttemptDelay};
    Backoff relapses{4 * kFirstDelay, kMaxRelapseDelay, /*growth_percent=*/400};
    Instant due{};
    std::optional<Instant> back_since;
  };

  std::map<metadata::TopicPartition, Entry> entries_;
};

}  // namespace barnabas::partition
