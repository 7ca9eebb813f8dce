#include "security/sasl/client_exchange.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include <tuple>

#include "common/mutex.h"
#include "common/status.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/messages.h"
#include "security/sasl/scram.h"
#include "security/sasl/text.h"

namespace barnabas::sasl {
namespace {

// Named limit. A node remembers one hash for each salt of its peers.
constexpr size_t kMaxSaltedPasswords = 256;

// Nodes log in on their event loops, and most often when they are overloaded. Hashing the password
// each time would delay the heartbeats whose lateness made them reconnect.
class SaltedPasswords {
 public:
  std::string get(ScramHash hash, const std::string& password, const ScramServerFirst& server) {
    // A digest, so that the cache holds no console user's password in plain text.
    Key key(hash, hmac(hash, server.salt, password), server.salt, server.iterations);
    {
      const MutexLock lock(mutex_);
      if (const auto found = known_.find(key); found != known_.end()) return found->second;
    }
    std::string salted = salt_password(hash, password, server.salt, server.iterations);
    const MutexLock lock(mutex_);
    if (known_.size() == kMaxSaltedPasswords) known_.clear();
    known_.emplace(std::move(key), salted);
    return salted;
  }

 private:
  using Key = std::tuple<ScramHash, std::string, std::string, int32_t>;

  Mutex mutex_;
  std::map<Key, std::string> known_;
};

// Never destroyed, because a thread may log in while the process exits.
SaltedPasswords& salted_passwords() {
  static auto* const passwords = new SaltedPasswords;
  return *passwords;
}

}  // namespace

std::string ClientExchange::scram_bare() const {
  std::string bare = absl::StrCat("n=", escape_sasl_name(user_), ",r=", nonce_);
  for (const auto& [name, value] : extensions_) absl::StrAppend(&bare, ",", name, "=", value);
  return bare;
}

std::string ClientExchange::first_message() const {
  if (mechanism_ == Mechanism::kPlain) return '\0' + user_ + '\0' + secret_;
  if (mechanism_ != Mechanism::kOAuthBearer) return "n,," + scram_bare();
  std::string message = "n,,\1auth=Bearer " + secret_ + "\1";
  for (const auto& [name, value] : extensions_) absl::StrAppend(&message, name, "=", value, "\1");
  return message + "\1";
}

absl::StatusOr<std::optional<std::string>> ClientExchange::next_message(std::string_view reply) {
  std::optional<std::string> complete;
  const std::optional<ScramHash> hash = hash_of(mechanism_);
  if (!hash.has_value()) {
    if (reply.empty()) return complete;
    // Apache Kafka reports an invalid token in a challenge.
    return absl::UnauthenticatedError("the server replied " + quote_peer_text(reply));
  }
  if (!server_signature_.empty()) {
    ASSIGN_OR_RETURN(const std::string signature, parse_scram_server_final(reply));
    if (equal_secrets(signature, server_signature_)) return complete;
    return absl::UnauthenticatedError("the server could not prove that it has the credential");
  }
  ASSIGN_OR_RETURN(const ScramServerFirst server, parse_scram_server_first(reply));
  if (server.nonce.size() <= nonce_.size() || !server.nonce.starts_with(nonce_)) {
    return absl::UnauthenticatedError("the server's nonce does not extend the client's");
  }
  const std::string salted = salted_passwords().get(*hash, secret_, server);
  const std::string start = absl::StrCat("c=", absl::Base64Escape("n,,"), ",r=", server.nonce);
  const std::string transcript = absl::StrCat(scram_bare(), ",", as_absl(reply), ",", start);
  server_signature_ = hmac(*hash, derive_credential(*hash, salted, "", 0).server_key, transcript);
  return std::optional(
      absl::StrCat(start, ",p=", absl::Base64Escape(client_proof(*hash, salted, transcript))));
}

}  // namespace barnabas::sasl
