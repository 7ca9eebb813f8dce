// Creates, renews and removes delegation tokens.

#pragma once

#include <set>
#include <string>

#include "controller/decide/rules/decided.h"

namespace barnabas::controller {

// An expired token is kept for this long, so that its renewer learns why it fails.
inline constexpr int64_t kExpiredTokenKeptMs = 3'600'000;

// The expired tokens that a new one removes.
struct TokenSweep {
  std::set<std::string> ids;
  bool has_room = false;  // for the new token, once they are removed
  size_t visited = 0;
};
TokenSweep plan_token_sweep(const metadata::Image& image, const proto::AlterTokenRequest& request);

DecidedOrRefused<proto::AlterTokenAnswer> decide_alter_token(
    const metadata::Image& image, const proto::AlterTokenRequest& request);

// Makes the tokens that these principals own or have requested expire.
void end_tokens_of(const metadata::Image& image, const std::set<std::string>& principals,
                   proto::Decision& decision);

}  // namespace barnabas::controller
