// Decides whether a line of an ordinary user goes into the main audit log, so that only an
// administrator can rotate its history away. Not thread-safe.

#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "common/clock.h"

namespace barnabas {

class AuditShares {
 public:
  // A share holds this fraction of the log's files, and refills in kRefillTime.
  static constexpr size_t kUserFraction = 32;
  static constexpr size_t kAllUsersFraction = 4;
  static constexpr Duration kRefillTime = std::chrono::hours(24);
  // Beyond this many users with a used share, further ones count as one.
  static constexpr size_t kMaxAuditUsers = 10'000;

  explicit AuditShares(size_t log_bytes) : log_bytes_(log_bytes) {}

  bool take(const std::string& user, size_t bytes, Instant now);

 private:
  const size_t log_bytes_;
  // When each share is full again.
  std::map<std::string, Instant> full_at_;
  Instant all_full_at_{};
  Instant next_sweep_{};
};

}  // namespace barnabas
