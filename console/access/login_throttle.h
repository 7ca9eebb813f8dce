// Slows down password guessing. Thread-safe.

#pragma once

#include <chrono>
#include <deque>
#include <string>

#include "common/clock.h"
#include "common/mutex.h"

namespace barnabas::console {

// Of one user name from one address, within kLoginFailureWindow.
inline constexpr size_t kMaxLoginFailures = 5;
inline constexpr std::chrono::seconds kLoginFailureWindow{60};
inline constexpr size_t kMaxRememberedFailures = 2048;

class LoginThrottle {
 public:
  bool allows(const std::string& user, const std::string& address, Instant now) EXCLUDES(mutex_);
  void add_failure(const std::string& user, const std::string& address, Instant now)
      EXCLUDES(mutex_);

 private:
  struct Failure {
    std::string user;
    std::string address;
    Instant time;
  };

  Mutex mutex_;
  std::deque<Failure> failures_ GUARDED_BY(mutex_);  // oldest first
};

}  // namespace barnabas::console
