// The client's side of one SASL login. Pure: the caller moves the bytes. GSSAPI is in kerberos.h.

#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "security/sasl/settings.h"

namespace barnabas::sasl {

class ClientExchange {
 public:
  // `secret` is the password or the token. `nonce` must be new; see random_text().
  ClientExchange(Mechanism mechanism, std::string user, std::string secret, std::string nonce,
                 std::map<std::string, std::string> extensions = {})
      : mechanism_(mechanism),
        user_(std::move(user)),
        secret_(std::move(secret)),
        nonce_(std::move(nonce)),
        extensions_(std::move(extensions)) {}

  std::string first_message() const;
  // Takes the server's reply and returns the next message, or nullopt when the login is complete.
  // With SCRAM, the first call hashes the password, which takes milliseconds.
  absl::StatusOr<std::optional<std::string>> next_message(std::string_view reply);

 private:
  std::string scram_bare() const;

  const Mechanism mechanism_;
  const std::string user_;
  const std::string secret_;
  const std::string nonce_;
  const std::map<std::string, std::string> extensions_;  // of OAUTHBEARER, or of SCRAM
  std::string server_signature_;                         // expected; empty before the final message
};

}  // namespace barnabas::sasl
