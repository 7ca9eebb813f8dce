// Delegation tokens in the image. Each is a kDelegationToken config resource, named by its id.

#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/delegation_token.h"
#include "metadata/image.h"

namespace barnabas::metadata {

inline constexpr size_t kMaxDelegationTokens = 10'000;
inline constexpr size_t kMaxTokensPerRequester = 2000;
inline constexpr size_t kMaxRenewersBytes = 2048;  // all renewers of one token
inline constexpr size_t kMaxTokenRenewers = 32;

ConfigMap token_values(const DelegationToken& token);
std::optional<DelegationToken> find_token(const Image& image, const std::string& id);
DelegationTokens all_tokens(const Image& image);

// What the limits need of each token. It copies nothing, and points into the image.
struct TokenLife {
  std::string_view id;
  std::string_view requester;
  int64_t expiry_ms = 0;
};
std::vector<TokenLife> token_lives(const Image& image);

}  // namespace barnabas::metadata
