// A broker's view of the delegation tokens. It derives their passwords from the secret key, checks
// logins with them, and withdraws a token's grant when it expires or is removed. Thread-safe.

#pragma once

#include <absl/container/flat_hash_map.h>

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "common/delegation_token.h"
#include "common/mutex.h"
#include "security/sasl/server_session.h"

namespace barnabas::sasl {

class TokenStore {
 public:
  explicit TokenStore(const DelegationSettings& settings) : settings_(settings) {}

  bool is_enabled() const { return !settings_.secret_key.empty(); }
  const DelegationSettings& settings() const { return settings_; }
  // As in Kafka. A client's password is this in base64.
  std::string hmac_of(const std::string& token_id) const;
  std::string key_check_of(const std::string& token_id) const;
  std::string salt_of(const std::string& token_id) const;

  // Until the first call of replace(), logins are unavailable.
  void replace(const DelegationTokens& tokens);
  void update(const std::string& token_id, const std::optional<DelegationToken>& token);
  // Ends the sessions of the tokens that have expired.
  void expire(WallTime now);

  // The id of the token with this HMAC, expired or not.
  std::optional<std::string> find(std::string_view hmac) const;
  // Those that have not expired and were made with this broker's key.
  DelegationTokens usable(WallTime now) const;
  struct Counts {
    size_t usable = 0;
    size_t of_other_keys = 0;
  };
  Counts count(WallTime now) const;

  // Hashes the password, which takes milliseconds.
  Verdict check(const TokenProof& proof, WallTime now) const;

 private:
  struct Entry {
    DelegationToken token;
    bool has_own_key = false;
    GrantSource grant;  // null once expired
  };

  void put(const std::string& token_id, const DelegationToken& token) REQUIRES(mutex_);
  void erase(const std::string& token_id) REQUIRES(mutex_);
  // Hashed again, so that the time of a lookup reveals nothing about an HMAC.
  std::string index_key(std::string_view hmac) const;

  const DelegationSettings& settings_;
  mutable Mutex mutex_;
  bool is_loaded_ GUARDED_BY(mutex_) = false;
  std::map<std::string, Entry> entries_ GUARDED_BY(mutex_);
  absl::flat_hash_map<std::string, std::string> ids_ GUARDED_BY(mutex_);  // by index_key()
  // A set of (has_own_key, expiry, id), so that count() visits no token.
  SharedMap<std::tuple<bool, int64_t, std::string>, bool> by_expiry_ GUARDED_BY(mutex_);
  int64_t next_expiry_ms_ GUARDED_BY(mutex_) = INT64_MAX;
};

}  // namespace barnabas::sasl
