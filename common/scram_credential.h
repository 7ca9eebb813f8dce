// The stored form of a password (RFC 5802). It verifies a login and cannot be used to log in, but
// it allows offline guessing: keep it out of logs and responses.

#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "common/shared_map.h"

namespace barnabas {

// Numbered as in Kafka's credential APIs.
enum class ScramHash : int8_t { kSha256 = 1, kSha512 = 2 };

struct ScramCredential {
  int32_t iterations = 0;
  std::string salt;
  std::string stored_key;
  std::string server_key;
  friend bool operator==(const ScramCredential&, const ScramCredential&) = default;
};

using ScramUser = std::map<ScramHash, ScramCredential>;
using ScramUsers = SharedMap<std::string, ScramUser>;  // by user name

}  // namespace barnabas
