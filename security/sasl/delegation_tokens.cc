#include "security/sasl/delegation_tokens.h"

#include <absl/strings/escaping.h>

#include <algorithm>
#include <vector>

#include "security/sasl/scram.h"

namespace barnabas::sasl {
namespace {

constexpr size_t kKeyCheckBytes = 4;
constexpr size_t kTokenSaltBytes = 16;

int64_t ms_since_1970(WallTime time) { return time.time_since_epoch().count(); }

}  // namespace

std::string TokenStore::hmac_of(const std::string& token_id) const {
  return hmac(ScramHash::kSha512, settings_.secret_key, token_id);
}

// These two are public. They use another hash than the password does.
std::string TokenStore::key_check_of(const std::string& token_id) const {
  return hmac(ScramHash::kSha256, settings_.secret_key, "check " + token_id)
      .substr(0, kKeyCheckBytes);
}

std::string TokenStore::salt_of(const std::string& token_id) const {
  return hmac(ScramHash::kSha256, hmac_of(token_id), "salt").substr(0, kTokenSaltBytes);
}

std::string TokenStore::index_key(std::string_view hmac_of_token) const {
  return hmac(ScramHash::kSha256, hmac_of_token, settings_.secret_key);
}

void TokenStore::put(const std::string& token_id, const DelegationToken& token) {
  const auto [place, is_new] = entries_.try_emplace(token_id);
  Entry& entry = place->second;
  by_expiry_.erase({entry.has_own_key, entry.token.expiry_ms, token_id});
  entry.token = token;
  entry.has_own_key = is_enabled() && token.key_check == key_check_of(token_id);
  by_expiry_.emplace({entry.has_own_key, token.expiry_ms, token_id}, true);
  // This broker may have let it expire just before it learnt of the renewal.
  if (entry.grant == nullptr) entry.grant = new_grant_source();
  if (is_new && is_enabled()) ids_[index_key(hmac_of(token_id))] = token_id;
  next_expiry_ms_ = std::min(next_expiry_ms_, token.expiry_ms);
}

void TokenStore::erase(const std::string& token_id) {
  const auto erased = entries_.extract(token_id);
  if (erased.empty()) return;
  by_expiry_.erase({erased.mapped().has_own_key, erased.mapped().token.expiry_ms, token_id});
  if (is_enabled()) ids_.erase(index_key(hmac_of(token_id)));
}

void TokenStore::replace(const DelegationTokens& tokens) {
  const MutexLock lock(mutex_);
  std::vector<std::string> gone;
  for (const auto& [id, entry] : entries_) {
    if (!tokens.contains(id)) gone.push_back(id);
  }
  for (const std::string& id : gone) erase(id);
  for (const auto& [id, token] : tokens) put(id, token);
  is_loaded_ = true;
}

void TokenStore::update(const std::string& token_id, const std::optional<DelegationToken>& token) {
  const MutexLock lock(mutex_);
  token.has_value() ? put(token_id, *token) : erase(token_id);
}

void TokenStore::expire(WallTime now) {
  const MutexLock lock(mutex_);
  if (ms_since_1970(now) < next_expiry_ms_) return;
  next_expiry_ms_ = INT64_MAX;
  for (auto& [id, entry] : entries_) {
    if (entry.token.is_expired(ms_since_1970(now))) {
      entry.grant = nullptr;
    } else {
      next_expiry_ms_ = std::min(next_expiry_ms_, entry.token.expiry_ms);
    }
  }
}

std::optional<std::string> TokenStore::find(std::string_view hmac_of_token) const {
  if (hmac_of_token.size() != digest_size(ScramHash::kSha512)) return std::nullopt;
  const std::string key = index_key(hmac_of_token);
  const MutexLock lock(mutex_);
  const auto found = ids_.find(key);
  if (found == ids_.end()) return std::nullopt;
  return found->second;
}

DelegationTokens TokenStore::usable(WallTime now) const {
  DelegationTokens tokens;
  const MutexLock lock(mutex_);
  for (const auto& [id, entry] : entries_) {
    if (entry.has_own_key && !entry.token.is_expired(ms_since_1970(now))) tokens[id] = entry.token;
  }
  return tokens;
}

TokenStore::Counts TokenStore::count(WallTime now) const {
  const MutexLock lock(mutex_);
  const int64_t unexpired = ms_since_1970(now) + 1;
  const auto own_keys = by_expiry_.lower_bound({true, INT64_MIN, ""});
  Counts counts;
  counts.usable =
      static_cast<size_t>(by_expiry_.end() - by_expiry_.lower_bound({true, unexpired, ""}));
  counts.of_other_keys =
      static_cast<size_t>(own_keys - by_expiry_.lower_bound({false, unexpired, ""}));
  return counts;
}

Verdict TokenStore::check(const TokenProof& proof, WallTime now) const {
  const std::string salt = salt_of(proof.token_id);
  const std::string password = absl::Base64Escape(hmac_of(proof.token_id));
  const ScramCredential credential = derive_credential(
      proof.hash, salt_password(proof.hash, password, salt, kMinIterations), salt, kMinIterations);
  const bool matches = matches_proof(proof.hash, credential, proof.transcript, proof.proof);
  const auto reject = [&](const char* why) {
    return Verdict{.kind = Verdict::Kind::kRejected, .user = proof.token_id, .reason = why};
  };
  const MutexLock lock(mutex_);
  if (!is_loaded_) {
    return {.kind = Verdict::Kind::kUnavailable, .reason = "the tokens have not loaded yet"};
  }
  const auto found = entries_.find(proof.token_id);
  if (found == entries_.end()) return reject("there is no such delegation token");
  const auto& [token, has_own_key, grant] = found->second;
  if (!has_own_key) return reject("the token was made with another delegation.token.secret.key");
  if (!matches) return reject("wrong HMAC for the delegation token");
  if (token.is_expired(ms_since_1970(now))) return reject("the delegation token has expired");
  constexpr int64_t kLongestMs = int64_t{10} * 365 * 86'400'000;
  return {.kind = Verdict::Kind::kAccepted,
          .user = token.owner.substr(token.owner.find(':') + 1),
          .valid_for =
              std::chrono::milliseconds(std::min(token.expiry_ms - ms_since_1970(now), kLongestMs)),
          .grant = Grant(grant),
          .reply =
              "v=" + absl::Base64Escape(hmac(proof.hash, credential.server_key, proof.transcript))};
}

}  // namespace barnabas::sasl
