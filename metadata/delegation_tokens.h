// Delegation tokens in the image. Each is a kDelegationToken config resource, named by its id.

#pragma once

#include <optional>
#include <string>

#include "common/delegation_token.h"
#include "metadata/image.h"

namespace barnabas::metadata {

inline constexpr size_t kMaxDelegationTokens = 10'000;
inline constexpr size_t kMaxTokensPerRequester = 2000;
inline constexpr size_t kMaxRenewersBytes = 2048;  // all renewers of one token
inline constexpr size_t kMaxTokenRenewers = 32;

ConfigMap token_values(const DelegationToken& token);
// The inverse of token_values(). An unreadable time is 0, so a token without an expiry has expired.
DelegationToken parse_token(const std::string& id, const ConfigMap& values);
std::optional<DelegationToken> find_token(const Image& image, const std::string& id);

}  // namespace barnabas::metadata
