// Loads key stores and trust stores, PEM, PKCS#12 or JKS, into one form: checked, unencrypted PEM.

#pragma once

#include <absl/status/statusor.h>

#include <string>

#include "common/tls/revocations.h"
#include "common/tls_settings.h"

namespace barnabas::tls {

// The content of the files and inline settings. Comparing two tells whether to reload.
struct StoreBytes {
  std::string keystore;
  std::string key;  // if it is stored separately
  std::string truststore;
  std::string revocations = {};
  friend bool operator==(const StoreBytes&, const StoreBytes&) = default;
};

struct Credentials {
  std::string key;    // empty without a key store
  std::string chain;  // begins with the certificate of `key`
  std::string trust;  // empty without a trust store
  // `trust` for gRPC and librdkafka, which would otherwise accept only chains that end in a root.
  std::string anchors;
  Revocations revocations;
};

// Errors name the file and the fix, and never contain a secret.
absl::StatusOr<std::string> read_store_file(const std::string& path);
absl::StatusOr<StoreBytes> read_stores(const TlsSettings& settings);
absl::StatusOr<Credentials> parse_stores(const TlsSettings& settings, const StoreBytes& bytes);
absl::StatusOr<Credentials> load_credentials(const TlsSettings& settings);  // both steps

}  // namespace barnabas::tls
