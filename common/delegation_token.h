// A delegation token as the cluster stores it. It holds no secret: the token's password is derived
// from its id and the brokers' delegation.token.secret.key.

#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "common/shared_map.h"

namespace barnabas {

struct DelegationToken {
  // Principals, as in ACLs. A login with the token acts as `owner`.
  std::string owner;
  std::string requester;
  std::vector<std::string> renewers;
  // Since 1970.
  int64_t issue_ms = 0;
  int64_t expiry_ms = 0;
  int64_t max_ms = 0;
  std::string key_check;  // differs if another key is used

  bool is_expired(int64_t now_ms) const { return now_ms >= expiry_ms; }
  bool involves(const std::string& principal) const {
    return principal == owner || principal == requester ||
           std::ranges::find(renewers, principal) != renewers.end();
  }
  friend bool operator==(const DelegationToken&, const DelegationToken&) = default;
};

using DelegationTokens = SharedMap<std::string, DelegationToken>;  // by token id

}  // namespace barnabas
