// Checks the passwords and tokens that one node receives, over SASL or in an `authorization`
// header. Hashing and signature checks run on threads of their own, never on the caller's loop.
// Thread-safe.

#pragma once

#include <absl/container/flat_hash_set.h>
#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/audit_log.h"
#include "common/caller.h"
#include "common/executor.h"
#include "common/metrics/conditions.h"
#include "common/mutex.h"
#include "security/sasl/check_queue.h"
#include "security/sasl/delegation_tokens.h"
#include "security/sasl/key_cache.h"
#include "security/sasl/login_metrics.h"
#include "security/sasl/server_session.h"

namespace barnabas::sasl {

class Authenticator {
 public:
  // The threads must stop before this object is destroyed.
  struct Seams {
    Executor& checks;   // also runs the timers
    Executor& fetches;  // blocks in `fetch_keys`
    std::function<absl::StatusOr<std::string>(const TokenSettings&)> fetch_keys;
    AuditLog& audit;
    std::vector<Executor*> more_checks = {};
  };
  Authenticator(ServerSettings settings, Seams seams);

  const ServerSettings& settings() const { return settings_; }
  LoginMetrics& metrics() { return metrics_; }
  TokenStore& delegation_tokens() { return delegation_tokens_; }
  // `authenticator` may be null: a node has the same metrics with and without one.
  static void collect(const Authenticator* authenticator, Exposition& into);

  // Until the first call, checks against stored credentials are unavailable. Both withdraw the
  // grants of deleted users.
  void replace_users(const ScramUsers& users, const std::string& cluster_id);
  void update_users(const ScramUsers& users, const std::set<std::string>& changed);

  // For a user that has logged in with a stored credential.
  Grant grant_of(const std::string& user) const;
  void raise_conditions(Conditions::Raise raise) const;
  // On Seams::checks. Reads the keytabs now and periodically, for raise_conditions().
  void watch_keytabs();

  // A decoy if the user has none.
  ScramCredential find_credential(ScramHash hash, const std::string& user) const;
  // `listener` is one of settings().listeners.
  ServerSession begin_session(const ListenerSettings& listener);

  // `done` is called once, on any thread, possibly before check() returns.
  using Checked = absl::AnyInvocable<void(Verdict)>;
  void check(const ListenerSettings& listener, const std::string& host, Secret secret,
             Checked done);
  // Likewise, for Step::check.
  void check(const std::string& host, SlowCheck slow, Checked done);

  // Counts a failed login and writes it to the audit log. `user` is the claimed name, or empty.
  void report_failure(LoginKind kind, const std::string& user, AuditSource source,
                      std::string_view reason);

  // Whether identify() applies. A header that did not come over TLS is ignored.
  static bool has_credentials(const Caller& caller) {
    return caller.tls && !caller.authorization.empty();
  }
  // The principal in the caller's header. Errors: Unauthenticated, after the failure delay, and
  // Unavailable. `done` is called as for check(). `api` is for the audit log.
  using Identified = absl::AnyInvocable<void(absl::StatusOr<Principal>)>;
  void identify(const Caller& caller, std::string api, Identified done);

 private:
  static constexpr size_t kMaxCachedPasswords = 16384;
  using KeySource = std::pair<std::string, std::string>;  // URL and CA file

  void add_key_cache(const TokenSettings& tokens);

  // Whether the listener's JAAS line has this user and password.
  bool matches_jaas_user(const ListenerSettings& listener, const Secret& secret) const;
  void check_stored_password(const std::string& host, Secret secret, Checked done);
  // nullopt: the answer needs hashing, and `may_hash` is false.
  std::optional<Verdict> stored_password_verdict(const Secret& secret, bool may_hash);

  void check_token(const TokenSettings& settings, const std::string& host, const Secret& secret,
                   Checked done);
  void verify_token(const TokenSettings& settings, const std::string& host, Jwt token,
                    std::shared_ptr<const KeySet> keys, Checked done);

  const ServerSettings settings_;
  const Seams seams_;
  const std::string digest_key_;  // random; hides passwords in the cache and in comparisons
  CheckQueue queue_;
  std::map<KeySource, std::unique_ptr<KeyCache>> key_caches_;
  LoginMetrics metrics_;
  TokenStore delegation_tokens_{settings_.delegation};

  mutable Mutex mutex_;
  bool users_loaded_ GUARDED_BY(mutex_) = false;
  ScramUsers users_ GUARDED_BY(mutex_);
  std::map<std::string, GrantSource> grants_ GUARDED_BY(mutex_);  // of each of users_
  std::string cluster_id_ GUARDED_BY(mutex_);
  std::map<std::string, std::string> keytab_errors_ GUARDED_BY(mutex_);  // by listener
  // Keyed digests of (stored key, password) that matched. A new password has a new stored key, so
  // the old entry stops matching.
  absl::flat_hash_set<std::string> verified_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::sasl
