#include "security/sasl/authenticator.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include "common/log_limit.h"
#include "security/sasl/kerberos.h"
#include "security/sasl/scram.h"
#include "security/sasl/text.h"

namespace barnabas::sasl {
namespace {

Verdict accepted(const std::string& user, Grant grant = {}) {
  return {.kind = Verdict::Kind::kAccepted, .user = user, .grant = std::move(grant)};
}

Verdict rejected(const std::string& user, absl::string_view reason) {
  return {.kind = Verdict::Kind::kRejected, .user = user, .reason = std::string(reason)};
}

Verdict unavailable(const char* reason) {
  return {.kind = Verdict::Kind::kUnavailable, .reason = reason};
}

// All brokers must show the same salt for an unknown user, and a stranger must not be able to
// compute it. The only secrets that they share are the users' keys.
std::string decoy_seed(const ScramUsers& users, const std::string& cluster_id) {
  if (users.empty() || users.begin()->second.empty()) return cluster_id;
  return hmac(ScramHash::kSha256, users.begin()->second.begin()->second.server_key, cluster_id);
}

constexpr char kTooManyChecks[] = "too many logins are waiting to be checked";

}  // namespace

Authenticator::Authenticator(ServerSettings settings, Seams seams)
    : settings_(std::move(settings)),
      seams_(std::move(seams)),
      digest_key_(random_text()),
      queue_(seams_.checks, settings_.max_checks, seams_.more_checks) {
  for (const auto& [name, listener] : settings_.listeners) add_key_cache(listener.tokens);
  add_key_cache(settings_.header.tokens);
}

void Authenticator::add_key_cache(const TokenSettings& tokens) {
  if (tokens.jwks_url.empty()) return;
  std::unique_ptr<KeyCache>& cache = key_caches_[{tokens.jwks_url, tokens.jwks_ca_file}];
  if (cache != nullptr) return;
  cache = std::make_unique<KeyCache>([this, &tokens] { return seams_.fetch_keys(tokens); },
                                     tokens.jwks_refresh, settings_.max_checks, seams_.fetches);
}

void Authenticator::collect(const Authenticator* authenticator, Exposition& into) {
  static const LoginMetrics kNoLogins;
  size_t keys = 0;
  bool failing = false;
  size_t tokens = 0;
  (authenticator == nullptr ? kNoLogins : authenticator->metrics_).collect(into);
  if (authenticator != nullptr) {
    tokens =
        authenticator->delegation_tokens_.count(authenticator->seams_.checks.clock().wall()).usable;
    for (const auto& [source, cache] : authenticator->key_caches_) {
      keys += cache->keys()->size();
      failing |= !cache->trouble().empty();
    }
  }
  into.gauge("barnabas_jwks_keys", "Keys that verify OAUTHBEARER tokens", keys);
  into.gauge("barnabas_jwks_refresh_failing", "1 if the last attempt to read a JWKS failed",
             failing ? 1 : 0);
  into.gauge("barnabas_delegation_tokens", "Delegation tokens that this broker accepts", tokens);
}

void Authenticator::replace_users(const ScramUsers& users, const std::string& cluster_id) {
  ScramUsers copy = users;
  MutexLock lock(mutex_);
  users_.swap(copy);
  std::erase_if(grants_, [&users](const auto& grant) { return !users.contains(grant.first); });
  for (const auto& [name, user] : users) grants_.try_emplace(name, new_grant_source());
  cluster_id_ = cluster_id;
  users_loaded_ = true;
}

void Authenticator::update_users(const ScramUsers& users, const std::set<std::string>& changed) {
  MutexLock lock(mutex_);
  for (const std::string& name : changed) {
    users_.erase(name);
    if (const auto found = users.find(name); found != users.end()) {
      users_.emplace(name, found->second);
      grants_.try_emplace(name, new_grant_source());
    } else {
      grants_.erase(name);
    }
  }
}

Grant Authenticator::grant_of(const std::string& user) const {
  MutexLock lock(mutex_);
  const auto found = grants_.find(user);
  return Grant(found == grants_.end() ? nullptr : found->second);
}

void Authenticator::raise_conditions(Conditions::Raise raise) const {
  for (const auto& [source, cache] : key_caches_) {
    if (std::string why = cache->trouble(); !why.empty()) {
      raise(Condition::kJwksUnavailable, std::move(why));
    }
  }
  if (const size_t count = delegation_tokens_.count(seams_.checks.clock().wall()).of_other_keys) {
    raise(Condition::kTokenKeyDiffers,
          absl::StrCat("tokens that were made with another key: ", count));
  }
  const MutexLock lock(mutex_);
  for (const auto& [listener, why] : keytab_errors_) {
    raise(Condition::kKerberosFailing, absl::StrCat(listener, ": ", why));
  }
}

void Authenticator::watch_keytabs() {
  constexpr std::chrono::seconds kKeytabCheckInterval{5};
  std::map<std::string, std::string> errors;
  bool has_keytab = false;
  for (const auto& [name, listener] : settings_.listeners) {
    if (listener.kerberos.keytab.empty()) continue;
    has_keytab = true;
    const absl::Status status = check_keytab(listener.kerberos);
    if (!status.ok()) errors[name] = std::string(status.message());
  }
  if (has_keytab) seams_.checks.after(kKeytabCheckInterval, [this] { watch_keytabs(); });
  const MutexLock lock(mutex_);
  keytab_errors_ = std::move(errors);
}

ScramCredential Authenticator::find_credential(ScramHash hash, const std::string& user) const {
  MutexLock lock(mutex_);
  // Made for every user, so that both cases take the same time.
  ScramCredential decoy = decoy_credential(hash, decoy_seed(users_, cluster_id_), user);
  const auto found = users_.find(user);
  if (found == users_.end() || !found->second.contains(hash)) return decoy;
  return found->second.at(hash);
}

ServerSession Authenticator::begin_session(const ListenerSettings& listener) {
  ServerSession::Seams seams{std::bind_front(&Authenticator::find_credential, this), random_text,
                             accept_kerberos};
  if (delegation_tokens_.is_enabled()) {
    seams.token_salt = std::bind_front(&TokenStore::salt_of, &delegation_tokens_);
    seams.check_token = [this](const TokenProof& proof) {
      return delegation_tokens_.check(proof, seams_.checks.clock().wall());
    };
  }
  return {listener, std::move(seams)};
}

void Authenticator::check(const std::string& host, SlowCheck slow, Checked done) {
  queue_.add(host, [slow = std::move(slow), done = std::move(done)](bool run) mutable {
    done(run ? slow() : unavailable(kTooManyChecks));
  });
}

void Authenticator::check(const ListenerSettings& listener, const std::string& host, Secret secret,
                          Checked done) {
  if (secret.is_token) return check_token(listener.tokens, host, secret, std::move(done));
  if (matches_jaas_user(listener, secret)) return done(accepted(secret.user));
  // As in Kafka, a JAAS line that lists users admits no others to its listener.
  if (listener.plain_users.empty() || &listener == &settings_.header) {
    return check_stored_password(host, std::move(secret), std::move(done));
  }
  done(rejected(secret.user, listener.plain_users.contains(secret.user)
                                 ? "wrong password"
                                 : "the user is not in sasl.jaas.config"));
}

bool Authenticator::matches_jaas_user(const ListenerSettings& listener,
                                      const Secret& secret) const {
  const auto found = listener.plain_users.find(secret.user);
  if (found == listener.plain_users.end()) return false;
  // Digests have one length, so the comparison does not reveal that of the password.
  return equal_secrets(hmac(ScramHash::kSha256, digest_key_, found->second),
                       hmac(ScramHash::kSha256, digest_key_, secret.value));
}

void Authenticator::check_stored_password(const std::string& host, Secret secret, Checked done) {
  if (auto verdict = stored_password_verdict(secret, /*may_hash=*/false)) {
    return done(*std::move(verdict));
  }
  queue_.add(host, [this, secret = std::move(secret), done = std::move(done)](bool run) mutable {
    done(run ? *stored_password_verdict(secret, /*may_hash=*/true) : unavailable(kTooManyChecks));
  });
}

std::optional<Verdict> Authenticator::stored_password_verdict(const Secret& secret, bool may_hash) {
  const auto cache_key = [&](const ScramCredential& credential) {
    return hmac(ScramHash::kSha256, digest_key_ + credential.stored_key, secret.value);
  };
  const Grant grant = grant_of(secret.user);
  ScramUser user;
  {
    MutexLock lock(mutex_);
    if (!users_loaded_) return unavailable("the stored credentials have not loaded yet");
    if (const auto found = users_.find(secret.user); found != users_.end()) user = found->second;
    for (const auto& [hash, credential] : user) {
      if (verified_.contains(cache_key(credential))) return accepted(secret.user, grant);
    }
  }
  if (!may_hash) return std::nullopt;
  const bool exists = !user.empty();
  if (!exists) user[ScramHash::kSha256] = find_credential(ScramHash::kSha256, secret.user);
  for (const auto& [hash, credential] : user) {
    if (!matches_password(hash, credential, secret.value)) continue;
    MutexLock lock(mutex_);
    if (verified_.size() >= kMaxCachedPasswords) verified_.clear();
    verified_.insert(cache_key(credential));
    return accepted(secret.user, grant);
  }
  return rejected(secret.user, exists ? "wrong password" : "the user has no stored credential");
}

void Authenticator::check_token(const TokenSettings& settings, const std::string& host,
                                const Secret& secret, Checked done) {
  if (settings.jwks_url.empty()) {
    return done(rejected("", "this node has no sasl.oauthbearer.jwks.endpoint.url"));
  }
  absl::StatusOr<Jwt> token = parse_jwt(secret.value, settings.subject_claim);
  if (!token.ok()) return done(rejected(secret.user, token.status().message()));
  if (!secret.user.empty() && secret.user != token->subject) {
    return done(rejected(secret.user, "the authorization id differs from the token's subject"));
  }
  KeyCache& cache = *key_caches_.at({settings.jwks_url, settings.jwks_ca_file});
  if (auto keys = cache.keys(); !candidate_keys(*keys, *token).empty()) {
    return verify_token(settings, host, *std::move(token), std::move(keys), std::move(done));
  }
  cache.refresh([this, &settings, &cache, host, token = *std::move(token),
                 done = std::move(done)](bool refreshed) mutable {
    if (!refreshed)
      return done(unavailable("the token's key is unknown, and the JWKS is not available"));
    verify_token(settings, host, std::move(token), cache.keys(), std::move(done));
  });
}

void Authenticator::verify_token(const TokenSettings& settings, const std::string& host, Jwt token,
                                 std::shared_ptr<const KeySet> keys, Checked done) {
  if (candidate_keys(*keys, token).empty()) {
    return done(rejected(token.subject, absl::StrCat("the JWKS has no ", token.algorithm, " key ",
                                                     quote_peer_text(token.key_id))));
  }
  queue_.add(host, [this, &settings, token = std::move(token), keys = std::move(keys),
                    done = std::move(done)](bool run) mutable {
    if (!run) return done(unavailable(kTooManyChecks));
    const SigningKey* const key = verify_signature(token, *keys);
    if (key == nullptr) return done(rejected(token.subject, "the token's signature is not valid"));
    const auto valid_for = check_claims(token, settings, seams_.checks.clock().wall());
    if (!valid_for.ok()) return done(rejected(token.subject, valid_for.status().message()));
    done({.kind = Verdict::Kind::kAccepted,
          .user = token.subject,
          .valid_for = *valid_for,
          .grant = Grant(key->grant)});
  });
}

void Authenticator::report_failure(LoginKind kind, const std::string& user, AuditSource source,
                                   std::string_view reason) {
  metrics_.count_failure(kind);
  const std::string principal = user.empty() ? "" : "User:" + user;
  source.principal = principal;
  seams_.audit.login_failed(source, name_of(kind), reason);
}

void Authenticator::identify(const Caller& caller, std::string api, Identified done) {
  CHECK(has_credentials(caller));
  const Instant received = seams_.checks.now();
  Checked checked = [this, received, host = caller.peer.host, api = std::move(api),
                     done = std::move(done)](const Verdict& verdict) mutable {
    if (verdict.kind == Verdict::Kind::kAccepted) {
      metrics_.count_success(LoginKind::kHeader);
      return done(Principal{.name = "User:" + verdict.user, .node = std::nullopt});
    }
    if (verdict.kind == Verdict::Kind::kUnavailable) {
      metrics_.count_drop(Drop::kUnavailable);
      return done(absl::UnavailableError(verdict.reason));
    }
    report_failure(LoginKind::kHeader, verdict.user, {.host = host, .api = api}, verdict.reason);
    static LogLimit limit(std::chrono::milliseconds(200));
    LOG_IF(WARNING, limit.admit(received).has_value())
        << "refused the authorization header of user " << quote_peer_text(verdict.user) << " from "
        << host << ": " << verdict.reason;
    seams_.checks.post([this, received, done = std::move(done)]() mutable {
      seams_.checks.at(received + settings_.failure_delay, [done = std::move(done)]() mutable {
        done(absl::UnauthenticatedError("Authentication failed: invalid credentials"));
      });
    });
  };
  absl::StatusOr<Secret> secret = parse_authorization(caller.authorization);
  if (!secret.ok()) return checked(rejected("", secret.status().message()));
  check(settings_.header, caller.peer.host, *std::move(secret), std::move(checked));
}

}  // namespace barnabas::sasl
