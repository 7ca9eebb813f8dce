#include "controller/decide/tokens.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "common/escape.h"
#include "common/refusals.h"
#include "metadata/default_layers.h"
#include "metadata/delegation_tokens.h"

namespace barnabas::controller {
namespace {

using TokenRequest = proto::AlterTokenRequest;

constexpr size_t kMaxSweptTokens = 100;  // by one request
constexpr size_t kMaxTokenIdBytes = 64;
constexpr size_t kMaxTokenPrincipalBytes = 1029;  // "User:" and a user name

// A null `token` is removed.
void write_token(const metadata::Image& image, const std::string& id, const DelegationToken* token,
                 proto::Decision& decision) {
  const metadata::ConfigMap& stored =
      metadata::configs_of(image.all_configs(), metadata::ResourceType::kDelegationToken, id);
  for (const auto& [key, value] : token == nullptr ? stored : metadata::token_values(*token)) {
    if (token != nullptr && stored.contains(key) && stored.at(key) == value) continue;
    proto::Config& record = add_config(decision, proto::RESOURCE_DELEGATION_TOKEN, id, key);
    if (token != nullptr) record.set_value(value);
  }
}

Failure check_token_principals(const DelegationToken& token) {
  std::vector<std::string> all = token.renewers;
  size_t bytes = 0;
  for (const std::string& renewer : all) bytes += renewer.size() + 1;
  all.insert(all.end(), {token.owner, token.requester});
  for (const std::string& principal : all) {
    if (!principal.starts_with("User:")) {
      return {ErrorCode::kInvalidPrincipalType, "The principals of a token have the type User."};
    }
    if (principal == "User:" || principal.size() > kMaxTokenPrincipalBytes ||
        !is_safe_text(principal)) {
      return {ErrorCode::kInvalidRequest, "A principal of the token is not a valid user name."};
    }
  }
  if (bytes <= metadata::kMaxRenewersBytes &&
      token.renewers.size() <= metadata::kMaxTokenRenewers) {
    return {};
  }
  return {
      ErrorCode::kInvalidRequest,
      absl::StrCat("A token has at most ", metadata::kMaxTokenRenewers,
                   " renewers, and they have at most ", metadata::kMaxRenewersBytes, " bytes.")};
}

Failure create_token(const metadata::Image& image, const TokenRequest& request,
                     Decided<proto::AlterTokenAnswer>& out) {
  const DelegationToken token{.owner = request.owner(),
                              .requester = request.caller(),
                              .renewers = {request.renewers().begin(), request.renewers().end()},
                              .issue_ms = request.now_ms(),
                              .expiry_ms = std::min(request.expiry_ms(), request.max_ms()),
                              .max_ms = request.max_ms(),
                              .key_check = request.key_check()};
  if (Failure failure = check_token_principals(token); failure.failed()) return failure;
  const std::string& id = request.token_id();
  if (id.empty() || id.size() > kMaxTokenIdBytes || !is_safe_text(id) ||
      token.key_check.size() > kMaxTokenIdBytes || metadata::find_token(image, id).has_value()) {
    return {ErrorCode::kInvalidRequest, "The token id is invalid or in use."};
  }
  const TokenSweep sweep = plan_token_sweep(image, request);
  if (!sweep.has_room) {
    note_refusal(SharedLimit::kDelegationTokens, request.caller());
    return {ErrorCode::kPolicyViolation,
            absl::StrCat("A cluster has at most ", metadata::kMaxDelegationTokens,
                         " delegation tokens, and one requester ", metadata::kMaxTokensPerRequester,
                         ".")};
  }
  for (const std::string& swept : sweep.ids) write_token(image, swept, nullptr, out.decision);
  write_token(image, id, &token, out.decision);
  out.answer.set_expiry_ms(token.expiry_ms);
  return {};
}

Failure change_token(const metadata::Image& image, const TokenRequest& request,
                     Decided<proto::AlterTokenAnswer>& out) {
  std::optional<DelegationToken> token = metadata::find_token(image, request.token_id());
  if (!token.has_value()) return {ErrorCode::kDelegationTokenNotFound, "There is no such token."};
  if (!request.caller().empty() && !token->involves(request.caller())) {
    return {ErrorCode::kDelegationTokenOwnerMismatch,
            "Only its owner, requester and renewers may change a token."};
  }
  if (request.action() == TokenRequest::REMOVE) {
    write_token(image, request.token_id(), nullptr, out.decision);
    out.answer.set_expiry_ms(request.now_ms());
    return {};
  }
  if (token->is_expired(request.now_ms())) {
    return {ErrorCode::kDelegationTokenExpired, "The token has expired."};
  }
  token->expiry_ms = std::min(request.expiry_ms(), token->max_ms);
  write_token(image, request.token_id(), &*token, out.decision);
  out.answer.set_expiry_ms(token->expiry_ms);
  return {};
}

}  // namespace

TokenSweep plan_token_sweep(const metadata::Image& image, const TokenRequest& request) {
  const metadata::Image::TokensByExpiry& index = image.tokens_by_expiry();
  TokenSweep sweep;
  // Sweeps the requester's tokens, the earliest expiry first. True: they are then below `limit`.
  const auto make_room = [&](const std::string& requester, size_t limit) {
    auto next = index.lower_bound({requester, INT64_MIN, ""});
    const auto end = index.lower_bound({requester + '\0', INT64_MIN, ""});
    size_t kept = static_cast<size_t>(end - next) - sweep.ids.size();
    for (; next != end && !request.clock_unconfirmed(); ++next) {  // S64
      ++sweep.visited;
      const auto& [ignored, expiry_ms, id] = next->first;
      const bool is_due =
          sweep.ids.size() < kMaxSweptTokens && expiry_ms <= request.now_ms() - kExpiredTokenKeptMs;
      if (!is_due && (kept < limit || expiry_ms > request.now_ms())) break;
      if (sweep.ids.insert(id).second) --kept;
    }
    return kept < limit;
  };
  sweep.has_room = make_room(request.caller(), metadata::kMaxTokensPerRequester) &&
                   make_room("", metadata::kMaxDelegationTokens);
  return sweep;
}

DecidedOrRefused<proto::AlterTokenAnswer> decide_alter_token(const metadata::Image& image,
                                                             const TokenRequest& request) {
  DecidedOrRefused<proto::AlterTokenAnswer> out;
  if (request.now_ms() < 0 || !TokenRequest::Action_IsValid(request.action())) {
    out.failure = {ErrorCode::kInvalidRequest, "The action is unknown, or now_ms is negative."};
  } else {
    out.failure = request.action() == TokenRequest::CREATE ? create_token(image, request, out)
                                                           : change_token(image, request, out);
  }
  return out;
}

// One record for each token, so that all of them fit into the decision.
void end_tokens_of(const metadata::Image& image, const std::set<std::string>& principals,
                   proto::Decision& decision) {
  if (principals.empty()) return;
  for (const auto& [id, token] : image.tokens()) {
    if (!principals.contains(token.owner) && !principals.contains(token.requester)) continue;
    DelegationToken ended = token;
    ended.expiry_ms = 0;
    write_token(image, id, &ended, decision);
  }
}

}  // namespace barnabas::controller
