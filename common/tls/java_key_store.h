// Reads Java key stores (JKS). Private to this folder.
//
//   file:   FEEDFEED, version, count, entries, SHA-1 of the password, a fixed text and the rest
//   entry:  1, alias, time, protected key, count, certificates   or   2, alias, time, certificate

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <string_view>
#include <vector>

#include "common/tls/openssl.h"

namespace barnabas::tls {

inline bool is_java_key_store(std::string_view bytes) {
  return bytes.starts_with("\xFE\xED\xFE\xED");
}

struct JavaKeyEntry {
  std::string protected_key;  // empty for a trusted certificate
  Certificates chain;         // never empty
};

// Unauthenticated: the password is wrong, or a byte is. As in Java, an empty password skips that
// check. InvalidArgument: the file is malformed.
absl::StatusOr<std::vector<JavaKeyEntry>> read_java_key_store(std::string_view bytes,
                                                              const std::string& password);
// nullptr if the password is wrong.
Owned<EVP_PKEY> recover_java_key(std::string_view protected_key, const std::string& password);

}  // namespace barnabas::tls
