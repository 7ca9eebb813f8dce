// The signing keys from one JWKS URL. They are fetched on a thread that may block: at the start,
// after each refresh interval, and when a token names an unknown key. A failed fetch leaves the
// previous keys in use. A key that a valid JWKS no longer lists is withdrawn. Thread-safe.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/executor.h"
#include "common/mutex.h"
#include "common/timer.h"
#include "security/sasl/jwt.h"

namespace barnabas::sasl {

class KeyCache {
 public:
  // Tokens with invented key ids cannot cause more fetches than this allows.
  static constexpr Duration kMinFetchInterval = std::chrono::seconds(2);
  static constexpr Duration kRetryInterval = std::chrono::seconds(10);

  using Fetch = std::function<absl::StatusOr<std::string>()>;
  // `thread` must stop before this object is destroyed.
  KeyCache(Fetch fetch, Duration refresh_interval, size_t max_waiters, Executor& thread);

  // Never nullptr; empty before the first successful fetch.
  std::shared_ptr<const KeySet> keys() const;

  // Calls `done` after the next fetch with whether it succeeded; at once if too many calls wait.
  using Refreshed = absl::AnyInvocable<void(bool)>;
  void refresh(Refreshed done);
  // Why the last fetch failed or gave no key; empty if it did not.
  std::string trouble() const;

 private:
  void fetch_now();
  void fetch_at(Instant when);

  const Fetch fetch_;
  const Duration refresh_interval_;
  const size_t max_waiters_;
  Executor& thread_;
  // On thread_.
  Timer timer_{thread_};
  Instant fetched_at_{};

  mutable Mutex mutex_;
  std::shared_ptr<const KeySet> keys_ GUARDED_BY(mutex_) = std::make_shared<KeySet>();
  std::vector<Refreshed> waiters_ GUARDED_BY(mutex_);
  std::string trouble_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::sasl
