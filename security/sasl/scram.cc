#include "security/sasl/scram.h"

#include <glog/logging.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

namespace barnabas::sasl {
namespace {

constexpr size_t kRandomTextSize = 26;

const EVP_MD* algorithm_of(ScramHash hash) {
  return hash == ScramHash::kSha256 ? EVP_sha256() : EVP_sha512();
}

// Never nullptr, which OpenSSL takes for "no key".
const unsigned char* input_bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.empty() ? "" : text.data());
}

unsigned char* output_bytes(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

std::string digest(ScramHash hash, std::string_view data) {
  std::string out(digest_size(hash), '\0');
  CHECK(EVP_Digest(input_bytes(data), data.size(), output_bytes(out), nullptr, algorithm_of(hash),
                   nullptr) == 1);
  return out;
}

std::string exclusive_or(std::string a, std::string_view b) {
  CHECK_EQ(a.size(), b.size());
  for (size_t i = 0; i < a.size(); ++i) a[i] = static_cast<char>(a[i] ^ b[i]);
  return a;
}

// The alphabet and length match the salts of Kafka's tools closely enough to hide a decoy.
std::string to_random_text(std::string bytes) {
  constexpr std::string_view kAlphabet = "0123456789abcdefghijklmnopqrstuvwxyz";
  bytes.resize(kRandomTextSize);
  for (char& c : bytes) c = kAlphabet[static_cast<unsigned char>(c) % kAlphabet.size()];
  return bytes;
}

}  // namespace

size_t digest_size(ScramHash hash) { return hash == ScramHash::kSha256 ? 32 : 64; }

std::string hmac(ScramHash hash, std::string_view key, std::string_view data) {
  std::string out(digest_size(hash), '\0');
  CHECK(HMAC(algorithm_of(hash), input_bytes(key), static_cast<int>(key.size()), input_bytes(data),
             data.size(), output_bytes(out), nullptr) != nullptr);
  return out;
}

bool equal_secrets(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(input_bytes(a), input_bytes(b), a.size()) == 0;
}

std::string random_text() {
  std::string bytes(kRandomTextSize, '\0');
  CHECK(RAND_bytes(output_bytes(bytes), static_cast<int>(bytes.size())) == 1);
  return to_random_text(std::move(bytes));
}

std::string salt_password(ScramHash hash, std::string_view password, std::string_view salt,
                          int32_t iterations) {
  std::string out(digest_size(hash), '\0');
  CHECK(PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), input_bytes(salt),
                          static_cast<int>(salt.size()), iterations, algorithm_of(hash),
                          static_cast<int>(out.size()), output_bytes(out)) == 1);
  return out;
}

ScramCredential make_credential(ScramHash hash, std::string_view password, int32_t iterations) {
  const std::string salt = random_text();
  return derive_credential(hash, salt_password(hash, password, salt, iterations), salt, iterations);
}

bool matches_password(ScramHash hash, const ScramCredential& credential,
                      std::string_view password) {
  const std::string salted = salt_password(hash, password, credential.salt, credential.iterations);
  return equal_secrets(digest(hash, hmac(hash, salted, "Client Key")), credential.stored_key);
}

ScramCredential derive_credential(ScramHash hash, std::string_view salted_password,
                                  std::string_view salt, int32_t iterations) {
  return {.iterations = iterations,
          .salt = std::string(salt),
          .stored_key = digest(hash, hmac(hash, salted_password, "Client Key")),
          .server_key = hmac(hash, salted_password, "Server Key")};
}

ScramCredential decoy_credential(ScramHash hash, std::string_view seed, std::string_view user) {
  // An empty stored key equals no digest.
  return {.iterations = kMinIterations,
          .salt = to_random_text(hmac(hash, seed, user)),
          .stored_key = "",
          .server_key = ""};
}

std::string client_proof(ScramHash hash, std::string_view salted_password,
                         std::string_view transcript) {
  const std::string client_key = hmac(hash, salted_password, "Client Key");
  return exclusive_or(hmac(hash, digest(hash, client_key), transcript), client_key);
}

bool matches_proof(ScramHash hash, const ScramCredential& credential, std::string_view transcript,
                   std::string_view proof) {
  if (proof.size() != digest_size(hash)) return false;
  const std::string client_key = exclusive_or(hmac(hash, credential.stored_key, transcript), proof);
  return equal_secrets(digest(hash, client_key), credential.stored_key);
}

}  // namespace barnabas::sasl
