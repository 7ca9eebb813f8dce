// AWS credentials, and a cache that renews them before they expire.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>

#include <optional>
#include <string>
#include <utility>

#include "common/clock.h"
#include "common/mutex.h"

namespace barnabas::storage::s3 {

inline constexpr Duration kRenewBeforeExpiry = std::chrono::minutes(5);
// Also for credentials without an expiry, so that a new key in a file takes effect.
inline constexpr Duration kMaxRenewInterval = std::chrono::minutes(15);
inline constexpr Duration kMinRenewInterval = std::chrono::seconds(5);
inline constexpr size_t kMaxServerMessageBytes = 400;

struct Credentials {
  std::string access_key;
  std::string secret_key;
  std::string session_token = {};
  std::optional<WallTime> expires = std::nullopt;
};

// A server's text for an error message: without `secrets`, shortened and escaped.
std::string quote_server(std::string text, std::initializer_list<std::string> secrets);

// Thread-safe. One caller renews, and the others wait for it only if they have nothing to use.
class CredentialCache {
 public:
  using Load = absl::AnyInvocable<absl::StatusOr<Credentials>()>;

  CredentialCache(const Clock& clock, Load load) : clock_(clock), load_(std::move(load)) {}

  // A failed renewal is an error only once the credentials have expired or were rejected.
  absl::StatusOr<Credentials> get() EXCLUDES(mutex_);
  // The store has rejected `used`, so they are renewed as soon as kMinRenewInterval allows.
  void rejected(const Credentials& used) EXCLUDES(mutex_);

 private:
  bool is_usable() const REQUIRES(mutex_);
  absl::StatusOr<Credentials> current() const REQUIRES(mutex_);

  const Clock& clock_;
  Load load_;  // called by the thread that has set renewing_
  Mutex mutex_;
  CondVar renewed_;
  bool renewing_ GUARDED_BY(mutex_) = false;
  std::optional<Credentials> held_ GUARDED_BY(mutex_);
  bool is_rejected_ GUARDED_BY(mutex_) = false;
  absl::Status last_renewal_ GUARDED_BY(mutex_);
  Instant renewed_at_ GUARDED_BY(mutex_);
  Instant due_ GUARDED_BY(mutex_) = Instant::min();
};

}  // namespace barnabas::storage::s3
