// Signed JSON Web Tokens (RFC 7519) and the key sets that verify them (RFC 7517). All functions are
// pure. Only RSA and ECDSA signatures are accepted: never "none" or a shared secret.

#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "security/sasl/grant.h"
#include "security/sasl/settings.h"

namespace barnabas::sasl {

inline constexpr size_t kMaxJwksBytes = 1 << 20;
inline constexpr size_t kMaxJwksKeys = 256;
inline constexpr char kNoUsableKey[] =
    "the JWKS has no usable signing key: RSA with 2048 to 8192 bits, or EC on P-256, P-384 or "
    "P-521";

// Nothing in it is verified yet.
struct Jwt {
  std::string algorithm;  // RS, PS or ES, and 256, 384 or 512
  std::string key_id;     // may be empty
  std::string signed_part;
  std::string signature;  // base64url
  std::string subject;
  std::string issuer;
  std::vector<std::string> audiences;
  WallTime expires;
  std::optional<WallTime> not_before;
};
absl::StatusOr<Jwt> parse_jwt(std::string_view token, const std::string& subject_claim);

// Checks times, issuer and audience. Returns how long the token stays valid, which is positive.
absl::StatusOr<Duration> check_claims(const Jwt& token, const TokenSettings& settings,
                                      WallTime now);

struct SigningKey {
  std::string id;
  std::string algorithm;  // empty for an RSA key that names none
  std::string pem;
  GrantSource grant = new_grant_source();
};
using KeySet = std::vector<SigningKey>;

// Skips keys that cannot verify a supported signature, such as RSA keys below 2048 bits.
absl::StatusOr<KeySet> parse_jwks(std::string_view text);

// The keys that may have signed the token.
std::vector<const SigningKey*> candidate_keys(const KeySet& keys, const Jwt& token);
// The key that did, or nullptr. Takes about a millisecond: do not call it on an event loop.
const SigningKey* verify_signature(const Jwt& token, const KeySet& keys);

// The token in the response of an OAuth token endpoint (RFC 6749, section 5.1).
absl::StatusOr<std::string> parse_token_response(std::string_view text);

}  // namespace barnabas::sasl
