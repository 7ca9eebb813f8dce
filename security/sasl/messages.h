// Parsers for the messages of PLAIN (RFC 4616), SCRAM (RFC 5802) and OAUTHBEARER (RFC 7628), and
// for the `authorization` header. They are pure functions. An error never quotes its input.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace barnabas::sasl {

inline constexpr size_t kMaxPasswordBytes = 4096;
inline constexpr size_t kMaxTokenBytes = 16 * 1024;
inline constexpr size_t kMaxScramMessageBytes = 4096;

// OK for UTF-8 text of 1 to kMaxUserNameBytes bytes without control characters.
absl::Status check_user_name(std::string_view name);

// A password or a token, to be verified.
struct Secret {
  bool is_token = false;
  std::string user;  // with a token: the subject that the client expects; may be empty
  std::string value;
};

// Each rejects an authorization id that differs from the user.
absl::StatusOr<Secret> parse_plain(std::string_view message);
absl::StatusOr<Secret> parse_oauthbearer(std::string_view message);
// "Basic BASE64" or "Bearer TOKEN".
absl::StatusOr<Secret> parse_authorization(std::string_view header);

struct ScramClientFirst {
  std::string header;  // the GS2 header, such as "n,,"
  std::string bare;    // the rest of the message
  std::string user;
  std::string nonce;
  bool delegation_token = false;
};
absl::StatusOr<ScramClientFirst> parse_scram_client_first(std::string_view message);

struct ScramServerFirst {
  std::string nonce;
  std::string salt;
  int32_t iterations = 0;
};
absl::StatusOr<ScramServerFirst> parse_scram_server_first(std::string_view message);

struct ScramClientFinal {
  std::string header;  // the GS2 header again
  std::string nonce;
  std::string proof;
  std::string without_proof;  // the message up to ",p="
};
absl::StatusOr<ScramClientFinal> parse_scram_client_final(std::string_view message);

// Returns the server's signature.
absl::StatusOr<std::string> parse_scram_server_final(std::string_view message);

// Escapes "=" and "," as SCRAM requires.
std::string escape_sasl_name(std::string_view name);

}  // namespace barnabas::sasl
