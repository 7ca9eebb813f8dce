#include "security/audit/audit_shares.h"

#include <algorithm>

namespace barnabas {

bool AuditShares::take(const std::string& user, size_t bytes, Instant now) {
  if (now >= next_sweep_) {
    next_sweep_ = now + std::chrono::minutes(1);
    std::erase_if(full_at_, [&](const auto& entry) { return entry.second <= now; });
  }
  const auto after_taking = [&](Instant full_at, size_t fraction) {
    const double part = static_cast<double>(bytes * fraction) / static_cast<double>(log_bytes_);
    return std::max(full_at, now) + std::chrono::duration_cast<Duration>(kRefillTime * part);
  };
  const bool is_tracked = full_at_.size() < kMaxAuditUsers || full_at_.contains(user);
  Instant& own_full_at = full_at_[is_tracked ? user : ""];
  const Instant own = after_taking(own_full_at, kUserFraction);
  const Instant all = after_taking(all_full_at_, kAllUsersFraction);
  if (std::max(own, all) > now + kRefillTime) return false;
  own_full_at = own;
  all_full_at_ = all;
  return true;
}

}  // namespace barnabas
