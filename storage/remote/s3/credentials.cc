#include "storage/remote/s3/credentials.h"

#include <absl/strings/str_replace.h>

#include <algorithm>

#include "common/escape.h"
#include "security/web/url.h"

namespace barnabas::storage::s3 {

std::string quote_server(std::string text, std::initializer_list<std::string> secrets) {
  for (const std::string& secret : secrets) {
    if (secret.empty()) continue;
    absl::StrReplaceAll({{secret, "[hidden]"}, {web::percent_encode(secret), "[hidden]"}}, &text);
  }
  return escape_text(text.substr(0, kMaxServerMessageBytes));
}

bool CredentialCache::is_usable() const {
  return held_.has_value() && !is_rejected_ &&
         (!held_->expires.has_value() || clock_.wall() < *held_->expires);
}

// Fresh credentials are used even if they look expired: the store's clock decides.
absl::StatusOr<Credentials> CredentialCache::current() const {
  if (last_renewal_.ok() || is_usable()) return *held_;
  return last_renewal_;
}

absl::StatusOr<Credentials> CredentialCache::get() {
  {
    MutexLock lock(mutex_);
    while (renewing_ && !is_usable()) renewed_.wait(mutex_);
    // The wall clock can pass an expiry early, as after a suspended machine resumes.
    if (held_.has_value() && !is_usable()) due_ = std::min(due_, renewed_at_ + kMinRenewInterval);
    if (renewing_ || clock_.now() < due_) return current();
    renewing_ = true;
  }
  absl::StatusOr<Credentials> loaded = load_();
  MutexLock lock(mutex_);
  renewing_ = false;
  renewed_.notify_all();
  last_renewal_ = loaded.status();
  renewed_at_ = clock_.now();
  Duration interval = kMinRenewInterval;
  if (loaded.ok()) {
    held_ = *std::move(loaded);
    is_rejected_ = false;
    interval = kMaxRenewInterval;
    if (held_->expires.has_value()) {
      const Duration left = *held_->expires - clock_.wall();
      interval = std::clamp(std::max(left - kRenewBeforeExpiry, left / 2), kMinRenewInterval,
                            kMaxRenewInterval);
    }
  }
  due_ = renewed_at_ + interval;
  return current();
}

void CredentialCache::rejected(const Credentials& used) {
  MutexLock lock(mutex_);
  if (held_.has_value() && held_->secret_key == used.secret_key &&
      held_->session_token == used.session_token) {
    is_rejected_ = true;
  }
}

}  // namespace barnabas::storage::s3
