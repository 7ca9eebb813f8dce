#include "common/sasl/key_cache.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

namespace barnabas::sasl {

KeyCache::KeyCache(Fetch fetch, Duration refresh_interval, Executor& thread)
    : fetch_(std::move(fetch)), refresh_interval_(refresh_interval), thread_(thread) {
  thread_.post([this] { fetch_now(); });
}

std::shared_ptr<const KeySet> KeyCache::keys() const {
  MutexLock lock(mutex_);
  return keys_;
}

bool KeyCache::is_failing() const {
  MutexLock lock(mutex_);
  return failing_;
}

void KeyCache::refresh(Refreshed done) {
  {
    MutexLock lock(mutex_);
    if (waiters_.size() < kMaxWaiters) {
      if (waiters_.empty()) thread_.post([this] { fetch_at(fetched_at_ + kMinFetchInterval); });
      waiters_.push_back(std::move(done));
      return;
    }
  }
  done(false);
}

void KeyCache::fetch_at(Instant when) {
  thread_.cancel(timer_);
  timer_ = thread_.at(when, [this] { fetch_now(); });
}

void KeyCache::fetch_now() {
  // Later callers wait for the next fetch: this one may have missed their key.
  std::vector<Refreshed> waiters;
  {
    MutexLock lock(mutex_);
    waiters.swap(waiters_);
  }
  const absl::StatusOr<std::string> text = fetch_();
  absl::StatusOr<KeySet> keys = text.ok() ? parse_jwks(*text) : text.status();
  const bool fetched = keys.ok();
  {
    MutexLock lock(mutex_);
    LOG_IF(WARNING, !fetched && !failing_)
        << "cannot refresh the keys from sasl.oauthbearer.jwks.endpoint.url: "
        << keys.status().message() << ". " << keys_->size() << " known keys stay in use";
    LOG_IF(INFO, fetched && failing_) << "the JWKS can be read again";
    failing_ = !fetched;
    if (fetched) keys_ = std::make_shared<KeySet>(*std::move(keys));
  }
  fetched_at_ = thread_.now();
  fetch_at(fetched_at_ +
           (fetched ? refresh_interval_ : std::min(refresh_interval_, kRetryInterval)));
  for (Refreshed& done : waiters) done(fetched);
}

}  // namespace barnabas::sasl
