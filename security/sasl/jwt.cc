#include "security/sasl/jwt.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <jwt/algorithm.hpp>
#include <memory>

#include "common/status.h"
#include "security/sasl/json_fields.h"
#include "security/sasl/messages.h"
#include "security/sasl/text.h"

namespace barnabas::sasl {
namespace {

// Bounds the work for one token where the key id does not select a single key.
constexpr size_t kMaxKeysTried = 4;
constexpr double kLatestSecond = 253'402'300'799;  // the end of the year 9999

// The library lacks RSASSA-PSS. The salt is as long as the digest (RFC 7518, section 3.5).
template <const EVP_MD* (*digest)()>
::jwt::verify_result_t verify_pss(::jwt::string_view pem, ::jwt::string_view text,
                                  ::jwt::string_view encoded) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> in(
      BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PUBKEY(in.get(), nullptr, nullptr, nullptr), EVP_PKEY_free);
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> check(EVP_MD_CTX_new(),
                                                                      EVP_MD_CTX_free);
  EVP_PKEY_CTX* options = nullptr;
  std::string signature;
  const bool valid =
      key != nullptr && absl::WebSafeBase64Unescape({encoded.data(), encoded.size()}, &signature) &&
      EVP_DigestVerifyInit(check.get(), &options, digest(), nullptr, key.get()) == 1 &&
      EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) == 1 &&
      EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) == 1 &&
      EVP_DigestVerify(check.get(), reinterpret_cast<const unsigned char*>(signature.data()),
                       signature.size(), reinterpret_cast<const unsigned char*>(text.data()),
                       text.size()) == 1;
  return {valid, {}};
}

struct SignatureAlgorithm {
  std::string_view name;
  ::jwt::verify_func_t verify;
};
constexpr SignatureAlgorithm kSignatureAlgorithms[] = {
    {"RS256", ::jwt::PEMSign<::jwt::algo::RS256>::verify},
    {"RS384", ::jwt::PEMSign<::jwt::algo::RS384>::verify},
    {"RS512", ::jwt::PEMSign<::jwt::algo::RS512>::verify},
    {"PS256", verify_pss<EVP_sha256>},
    {"PS384", verify_pss<EVP_sha384>},
    {"PS512", verify_pss<EVP_sha512>},
    {"ES256", ::jwt::PEMSign<::jwt::algo::ES256>::verify},
    {"ES384", ::jwt::PEMSign<::jwt::algo::ES384>::verify},
    {"ES512", ::jwt::PEMSign<::jwt::algo::ES512>::verify},
};

const SignatureAlgorithm* find_signature_algorithm(std::string_view name) {
  for (const SignatureAlgorithm& algorithm : kSignatureAlgorithms) {
    if (algorithm.name == name) return &algorithm;
  }
  return nullptr;
}

template <class... Parts>
absl::Status invalid_token(const Parts&... parts) {
  return absl::InvalidArgumentError(absl::StrCat("the token ", parts...));
}

// The library's decoder indexes a table with each character, so it must see no others.
bool is_base64url(std::string_view text) {
  return text.size() % 4 != 1 && std::all_of(text.begin(), text.end(), [](char c) {
           return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_';
         });
}

nlohmann::json decode_jwt_part(std::string_view part) {
  std::string text;
  if (!absl::WebSafeBase64Unescape(as_absl(part), &text)) return nullptr;
  return parse_json(text);
}

absl::StatusOr<std::optional<WallTime>> time_claim(const nlohmann::json& claims, const char* name) {
  const auto found = claims.find(name);
  if (found == claims.end()) return std::optional<WallTime>();
  if (!found->is_number()) return invalid_token("has an ", name, " claim that is not a number");
  const double seconds = std::clamp(found->get<double>(), 0.0, kLatestSecond);
  return std::optional(WallTime(std::chrono::milliseconds(static_cast<int64_t>(seconds * 1000))));
}

absl::StatusOr<std::vector<std::string>> audience_claim(const nlohmann::json& claims) {
  std::vector<std::string> out;
  const auto found = claims.find("aud");
  if (found == claims.end()) return out;
  if (found->is_string()) return std::vector{found->get<std::string>()};
  const auto is_string = [](const nlohmann::json& one) { return one.is_string(); };
  if (!found->is_array() || !std::all_of(found->begin(), found->end(), is_string)) {
    return invalid_token("has an aud claim that is not text");
  }
  for (const nlohmann::json& one : *found) out.push_back(one.get<std::string>());
  return out;
}

}  // namespace

absl::StatusOr<Jwt> parse_jwt(std::string_view token, const std::string& subject_claim) {
  if (token.size() > kMaxTokenBytes) return invalid_token("is above 16 KiB");
  const std::vector<std::string_view> parts = split_at(token, '.');
  if (parts.size() != 3 || !std::all_of(parts.begin(), parts.end(), is_base64url)) {
    return invalid_token("is not a JWT");
  }
  const nlohmann::json header = decode_jwt_part(parts[0]);
  const nlohmann::json claims = decode_jwt_part(parts[1]);
  if (!header.is_object() || !claims.is_object()) return invalid_token("is not a JWT");

  Jwt out;
  out.algorithm = string_field(header, "alg");
  if (find_signature_algorithm(out.algorithm) == nullptr) {
    return invalid_token("has the algorithm ", quote_peer_text(out.algorithm),
                         ", which is not RS256, PS256, ES256 or their forms with 384 and 512");
  }
  if (parts[2].empty()) return invalid_token("has no signature");
  if (header.contains("crit")) return invalid_token("has a critical header extension");
  out.key_id = string_field(header, "kid");
  out.signed_part = token.substr(0, token.rfind('.'));
  out.signature = parts[2];
  out.subject = string_field(claims, subject_claim);
  if (!check_user_name(out.subject).ok()) {
    return invalid_token("has no valid user name in the claim ", subject_claim);
  }
  out.issuer = string_field(claims, "iss");
  ASSIGN_OR_RETURN(out.audiences, audience_claim(claims));
  ASSIGN_OR_RETURN(out.not_before, time_claim(claims, "nbf"));
  ASSIGN_OR_RETURN(const std::optional<WallTime> expires, time_claim(claims, "exp"));
  if (!expires.has_value()) return invalid_token("has no exp claim");
  out.expires = *expires;
  return out;
}

absl::StatusOr<Duration> check_claims(const Jwt& token, const TokenSettings& settings,
                                      WallTime now) {
  const Duration left = token.expires - now;
  if (left + settings.clock_skew <= Duration::zero()) {
    return invalid_token("expired ", -left / std::chrono::seconds(1), " s ago");
  }
  if (token.not_before.has_value() && *token.not_before - now > settings.clock_skew) {
    return invalid_token("is not valid yet");
  }
  if (!settings.issuer.empty() && token.issuer != settings.issuer) {
    return invalid_token("has the issuer ", quote_peer_text(token.issuer),
                         ", which is not sasl.oauthbearer.expected.issuer");
  }
  const bool for_us = settings.audiences.empty()
                          ? token.audiences.empty()
                          : std::find_first_of(token.audiences.begin(), token.audiences.end(),
                                               settings.audiences.begin(),
                                               settings.audiences.end()) != token.audiences.end();
  if (!for_us) {
    return invalid_token("has the audience ",
                         quote_peer_text(token.audiences.empty() ? "" : token.audiences[0]),
                         ", which is not in sasl.oauthbearer.expected.audience");
  }
  return left > Duration::zero() ? left : left + settings.clock_skew;
}

std::vector<const SigningKey*> candidate_keys(const KeySet& keys, const Jwt& token) {
  std::vector<const SigningKey*> out;
  for (const SigningKey& key : keys) {
    if (!token.key_id.empty() && token.key_id != key.id) continue;
    const bool is_rsa = !token.algorithm.starts_with("ES");
    if (key.algorithm.empty() ? is_rsa : key.algorithm == token.algorithm) out.push_back(&key);
    if (out.size() == kMaxKeysTried) break;
  }
  return out;
}

const SigningKey* verify_signature(const Jwt& token, const KeySet& keys) {
  const SignatureAlgorithm* algorithm = find_signature_algorithm(token.algorithm);
  if (algorithm == nullptr || !is_base64url(token.signature)) return nullptr;
  for (const SigningKey* key : candidate_keys(keys, token)) {
    const auto [valid, error] = algorithm->verify(key->pem, token.signed_part, token.signature);
    ERR_clear_error();
    if (valid && !error) return key;
  }
  return nullptr;
}

absl::StatusOr<std::string> parse_token_response(std::string_view text) {
  std::string token = string_field(parse_json(text), "access_token");
  if (token.empty()) return absl::InvalidArgumentError("the response has no access_token");
  return token;
}

}  // namespace barnabas::sasl
