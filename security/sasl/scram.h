// The cryptography of SCRAM (RFC 5802), on OpenSSL. As in Kafka, passwords are not normalized.

#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/scram_credential.h"

namespace barnabas::sasl {

inline constexpr int32_t kMinIterations = 4096;
inline constexpr int32_t kMaxIterations = 16384;
inline constexpr size_t kMaxSaltBytes = 256;
inline constexpr size_t kMaxUserNameBytes = 1024;

size_t digest_size(ScramHash hash);
std::string hmac(ScramHash hash, std::string_view key, std::string_view data);
// The time depends on the lengths only.
bool equal_secrets(std::string_view a, std::string_view b);
// 26 digits and lower-case letters (130 bits) from OpenSSL's generator: a nonce, salt or password.
std::string random_text();

// PBKDF2. Takes milliseconds: do not call it, or the next two functions, on an event loop.
std::string salt_password(ScramHash hash, std::string_view password, std::string_view salt,
                          int32_t iterations);
// With a new salt.
ScramCredential make_credential(ScramHash hash, std::string_view password, int32_t iterations);
bool matches_password(ScramHash hash, const ScramCredential& credential, std::string_view password);

ScramCredential derive_credential(ScramHash hash, std::string_view salted_password,
                                  std::string_view salt, int32_t iterations);
// Stands in for the credential of an unknown user, so that a login does not reveal which users
// exist. Equal arguments give the same salt, and no password matches.
ScramCredential decoy_credential(ScramHash hash, std::string_view seed, std::string_view user);

// `transcript` is the RFC's AuthMessage.
std::string client_proof(ScramHash hash, std::string_view salted_password,
                         std::string_view transcript);
bool matches_proof(ScramHash hash, const ScramCredential& credential, std::string_view transcript,
                   std::string_view proof);

}  // namespace barnabas::sasl
