// The ssl.* settings of one listener or client. common/tls turns them into a TLS context.

#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace barnabas {

enum class ClientAuth : uint8_t { kNone, kRequested, kRequired };

// This side's certificate chain and private key. The format of a file is detected from its content.
struct KeyStore {
  std::string location = {};           // PKCS#12, JKS, or PEM with the chain and optionally the key
  std::string password = {};           // of a PKCS#12 or JKS file
  std::string key_location = {};       // PEM, if the key has its own file
  std::string key_password = {};       // of an encrypted PEM key, or of a key in JKS
  std::string key = {};                // PEM text
  std::string certificate_chain = {};  // PEM text

  bool empty() const { return location.empty() && certificate_chain.empty(); }
  friend bool operator==(const KeyStore&, const KeyStore&) = default;
};

// The CAs that may sign a peer's certificate. If it is empty, a client trusts the system's CAs.
struct TrustStore {
  std::string location = {};  // PKCS#12, JKS, PEM, or a directory of PEM files
  std::string password = {};
  std::string certificates = {};  // PEM text

  bool empty() const { return location.empty() && certificates.empty(); }
  friend bool operator==(const TrustStore&, const TrustStore&) = default;
};

struct TlsSettings {
  KeyStore keystore = {};
  TrustStore truststore = {};
  std::string crl_location = {};  // certificate revocation lists
  bool tls12 = true;              // ssl.enabled.protocols
  bool tls13 = true;
  std::vector<std::string> cipher_suites = {};  // IANA names; empty: the default AEAD suites
  bool verify_host = true;                      // clients: ssl.endpoint.identification.algorithm
  // Nodes only.
  ClientAuth client_auth = ClientAuth::kNone;
  std::string principal_rules = "DEFAULT";          // ssl.principal.mapping.rules
  std::string node_rules = {};                      // ssl.node.mapping.rules
  std::chrono::milliseconds reload_interval{5000};  // 0: never

  friend bool operator==(const TlsSettings&, const TlsSettings&) = default;
};

// Applies one ssl.* setting, by its Java name or its librdkafka name. NotFound: `key` is no TLS
// setting. InvalidArgument: the message says what is allowed, and never contains a secret.
absl::Status apply_tls_setting(std::string_view key, std::string_view value, TlsSettings& settings);

}  // namespace barnabas
