#include "security/sasl/key_cache.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

namespace barnabas::sasl {

namespace {

// The sessions of a key that is still listed go on.
void keep_grants(const KeySet& old, KeySet& next) {
  for (SigningKey& key : next) {
    const auto same = std::ranges::find_if(
        old, [&](const SigningKey& one) { return one.id == key.id && one.pem == key.pem; });
    if (same != old.end()) key.grant = same->grant;
  }
}

}  // namespace

KeyCache::KeyCache(Fetch fetch, Duration refresh_interval, size_t max_waiters, Executor& thread)
    : fetch_(std::move(fetch)),
      refresh_interval_(refresh_interval),
      max_waiters_(max_waiters),
      thread_(thread) {
  thread_.post([this] { fetch_now(); });
}

std::shared_ptr<const KeySet> KeyCache::keys() const {
  MutexLock lock(mutex_);
  return keys_;
}

std::string KeyCache::trouble() const {
  MutexLock lock(mutex_);
  return trouble_;
}

void KeyCache::refresh(Refreshed done) {
  {
    MutexLock lock(mutex_);
    if (waiters_.size() < max_waiters_) {
      if (waiters_.empty()) thread_.post([this] { fetch_at(fetched_at_ + kMinFetchInterval); });
      waiters_.push_back(std::move(done));
      return;
    }
  }
  done(false);
}

void KeyCache::fetch_at(Instant when) {
  timer_.at(when, [this] { fetch_now(); });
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
  const std::string trouble(fetched && keys->empty() ? kNoUsableKey : keys.status().message());
  {
    MutexLock lock(mutex_);
    if (fetched) {
      keep_grants(*keys_, *keys);
      keys_ = std::make_shared<KeySet>(*std::move(keys));
    }
    LOG_IF(WARNING, !trouble.empty() && trouble_.empty())
        << "cannot refresh the keys from sasl.oauthbearer.jwks.endpoint.url: " << trouble << ". "
        << keys_->size() << " known keys stay in use";
    LOG_IF(INFO, trouble.empty() && !trouble_.empty()) << "the JWKS can be read again";
    trouble_ = trouble;
  }
  fetched_at_ = thread_.now();
  fetch_at(fetched_at_ +
           (trouble.empty() ? refresh_interval_ : std::min(refresh_interval_, kRetryInterval)));
  for (Refreshed& done : waiters) done(fetched);
}

}  // namespace barnabas::sasl
