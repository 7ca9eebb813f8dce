#include "console/access/login_throttle.h"

#include <algorithm>

namespace barnabas::console {

bool LoginThrottle::allows(const std::string& user, const std::string& address, Instant now) {
  const MutexLock lock(mutex_);
  while (!failures_.empty() && now - failures_.front().time >= kLoginFailureWindow) {
    failures_.pop_front();
  }
  const auto count = std::ranges::count_if(failures_, [&](const Failure& failure) {
    return failure.user == user && failure.address == address;
  });
  return static_cast<size_t>(count) < kMaxLoginFailures;
}

void LoginThrottle::add_failure(const std::string& user, const std::string& address, Instant now) {
  const MutexLock lock(mutex_);
  if (failures_.size() == kMaxRememberedFailures) failures_.pop_front();
  failures_.push_back({user, address, now});
}

}  // namespace barnabas::console
