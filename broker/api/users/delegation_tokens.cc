// CreateDelegationToken (38), RenewDelegationToken (39), ExpireDelegationToken (40) and
// DescribeDelegationToken (41).
//
// A client names a token by its HMAC, which only brokers can derive. So the broker authorizes the
// request, finds the token's id, and sends the change to the controller as its own request.

#include "metadata/delegation_tokens.h"

#include <algorithm>
#include <deque>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "broker/api/access_of.h"
#include "broker/api/table.h"
#include "common/utf8.h"
#include "kafka/messages/create_delegation_token.h"
#include "kafka/messages/describe_delegation_token.h"
#include "kafka/messages/expire_delegation_token.h"
#include "kafka/messages/renew_delegation_token.h"
#include "proto/admin.pb.h"
#include "security/sasl/authenticator.h"
#include "security/sasl/scram.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;
using TokenChange = proto::AlterTokenRequest;
using TokenChanged = absl::AnyInvocable<void(ErrorCode error, int64_t expiry_ms)>;

constexpr Duration kTokenChangeTime = std::chrono::seconds(30);
constexpr Duration kTokenApplyTime = std::chrono::seconds(2);

// As in Kafka, the caller must have authenticated, and not with a token: it could otherwise renew
// its access for ever.
ErrorCode check_token_caller(const Services& services, const ConnectionFacts& connection) {
  if (connection.has_delegation_token || connection.protocol == SecurityProtocol::kPlaintext ||
      connection.principal.name == kAnonymousPrincipal) {
    return ErrorCode::kDelegationTokenRequestNotAllowed;
  }
  if (services.authenticator == nullptr ||
      !services.authenticator->delegation_tokens().is_enabled()) {
    return ErrorCode::kDelegationTokenAuthDisabled;
  }
  return ErrorCode::kNone;
}

int64_t saturated_sum(int64_t now_ms, int64_t period_ms) {
  return period_ms > INT64_MAX - now_ms ? INT64_MAX : now_ms + period_ms;
}

// A period that is not positive asks for the longest.
int64_t limited_period(int64_t asked_ms, int64_t limit_ms) {
  return asked_ms > 0 ? std::min(asked_ms, limit_ms) : limit_ms;
}

std::string principal_text(std::string_view type, std::string_view name) {
  return std::string(type).append(":").append(name);
}

std::pair<std::string_view, std::string_view> principal_parts(std::string_view principal) {
  const size_t colon = principal.find(':');
  return {principal.substr(0, colon), principal.substr(colon + 1)};
}

TokenChange token_change(const Services& services, const Request& request) {
  TokenChange change;
  change.set_caller(request.connection->principal.name);
  change.set_now_ms(services.clock.wall().time_since_epoch().count());
  change.set_clock_unconfirmed(!services.clock.expiry_time().has_value());
  return change;
}

// `done` runs on the connection's loop, once this broker has applied the change.
void send_token_change(Services& services, const Request& request, const char* api,
                       const TokenChange& change, TokenChanged done) {
  proto::AdminRequest message;
  *message.mutable_alter_token() = change;
  auto answered = [&services, connection = request.connection, api, id = change.token_id(),
                   done = std::move(done)](absl::StatusOr<proto::AdminAnswer> answer) mutable {
    const int32_t error = answer.ok() ? answer->error().code() : code(ErrorCode::kRequestTimedOut);
    const proto::AlterTokenAnswer result = answer.value_or(proto::AdminAnswer()).alter_token();
    audit_change(services, *connection, api,
                 {{"error_code", std::to_string(error), true},
                  {"token_id", id},
                  {"expiry_ms", std::to_string(result.expiry_ms()), true}});
    Task tell = [connection, error, expiry_ms = result.expiry_ms(),
                 done = std::move(done)]() mutable {
      connection->loop->post([error, expiry_ms, done = std::move(done)]() mutable {
        done(static_cast<ErrorCode>(error), error == 0 ? expiry_ms : -1);
      });
    };
    if (error != 0) return tell();
    services.session.when_applied(LogIndex{result.index()}, kTokenApplyTime, std::move(tell));
  };
  services.session.forward(std::move(message), kTokenChangeTime, request.connection->while_open,
                           std::move(answered));
}

// Renews the token or, with a negative `period_ms`, removes it.
template <class Response>
void change_expiry(Services& services, const Request& request, Responder responder, const char* api,
                   std::string_view hmac, int64_t period_ms) {
  auto respond = [responder = std::move(responder)](ErrorCode error, int64_t expiry_ms) mutable {
    Response response;
    response.error_code = code(error);
    response.expiry_timestamp_ms = expiry_ms;
    responder.send(response, response.error_code);
  };
  const ErrorCode refusal = check_token_caller(services, *request.connection);
  if (refusal != ErrorCode::kNone) return respond(refusal, -1);
  const std::optional<std::string> id = services.authenticator->delegation_tokens().find(hmac);
  if (!id.has_value()) return respond(ErrorCode::kDelegationTokenNotFound, -1);
  TokenChange change = token_change(services, request);
  change.set_action(period_ms < 0 ? TokenChange::REMOVE : TokenChange::SET_EXPIRY);
  change.set_token_id(*id);
  change.set_expiry_ms(saturated_sum(change.now_ms(), std::max<int64_t>(period_ms, 0)));
  send_token_change(services, request, api, change, std::move(respond));
}

// Fills in the owner and the renewers of `change`.
ErrorCode read_token_principals(const Services& services, const Request& request,
                                const kafka::CreateDelegationTokenRequest& message,
                                TokenChange& change) {
  std::string owner = change.caller();
  if (!message.owner_principal_name.value_or("").empty()) {
    owner =
        principal_text(message.owner_principal_type.value_or(""), *message.owner_principal_name);
  }
  if (!is_utf8(owner)) return ErrorCode::kInvalidRequest;
  change.set_owner(owner);
  if (owner != change.caller() &&
      !access_of(services, *request.connection, "CreateDelegationToken")
           .check(acl::Operation::kCreateTokens, acl::Resource::kUser, owner)) {
    return ErrorCode::kDelegationTokenAuthorizationFailed;
  }
  size_t bytes = owner.size();
  for (const auto& renewer : message.renewers) {
    const std::string principal = principal_text(renewer.principal_type, renewer.principal_name);
    bytes += principal.size();
    // The controller checks the exact limits.
    if (!is_utf8(principal) || bytes > 4 * metadata::kMaxRenewersBytes) {
      return ErrorCode::kInvalidRequest;
    }
    change.add_renewers(principal);
  }
  return ErrorCode::kNone;
}

// A description holds the HMAC, so it lets its reader log in as the owner.
bool may_describe_token(const acl::Access& access, const std::string& caller, const std::string& id,
                        const DelegationToken& token) {
  return token.involves(caller) ||
         access.allows(acl::Operation::kDescribe, acl::Resource::kDelegationToken, id) ||
         access.allows(acl::Operation::kDescribeTokens, acl::Resource::kUser, token.owner);
}

}  // namespace

void handle_create_delegation_token(Services& services, Request request, Responder responder) {
  kafka::CreateDelegationTokenRequest message;
  if (!decode(request, message, responder)) return;
  TokenChange change = token_change(services, request);
  ErrorCode refusal = check_token_caller(services, *request.connection);
  if (refusal == ErrorCode::kNone)
    refusal = read_token_principals(services, request, message, change);
  if (refusal != ErrorCode::kNone) {
    return responder.send_error<kafka::CreateDelegationTokenResponse>(refusal);
  }
  const sasl::TokenStore& tokens = services.authenticator->delegation_tokens();
  const sasl::DelegationSettings& settings = tokens.settings();
  change.set_action(TokenChange::CREATE);
  change.set_token_id(sasl::random_text());
  change.set_key_check(tokens.key_check_of(change.token_id()));
  change.set_expiry_ms(saturated_sum(change.now_ms(), settings.expiry_ms));
  change.set_max_ms(saturated_sum(
      change.now_ms(), limited_period(message.max_lifetime_ms, settings.max_lifetime_ms)));
  auto respond = [change, hmac = tokens.hmac_of(change.token_id()), version = request.version,
                  responder = std::move(responder)](ErrorCode error, int64_t expiry_ms) mutable {
    kafka::CreateDelegationTokenResponse response;
    if (error != ErrorCode::kNone) return responder.send_error<decltype(response)>(error);
    std::tie(response.principal_type, response.principal_name) = principal_parts(change.owner());
    if (version >= 3) {
      std::tie(response.token_requester_principal_type, response.token_requester_principal_name) =
          principal_parts(change.caller());
    }
    response.issue_timestamp_ms = change.now_ms();
    response.expiry_timestamp_ms = expiry_ms;
    response.max_timestamp_ms = change.max_ms();
    response.token_id = change.token_id();
    response.hmac = hmac;
    responder.send(response);
  };
  send_token_change(services, request, "CreateDelegationToken", change, std::move(respond));
}

void handle_renew_delegation_token(Services& services, Request request, Responder responder) {
  kafka::RenewDelegationTokenRequest message;
  if (!decode(request, message, responder)) return;
  const int64_t longest_ms = services.authenticator == nullptr
                                 ? 0
                                 : services.authenticator->settings().delegation.expiry_ms;
  change_expiry<kafka::RenewDelegationTokenResponse>(
      services, request, std::move(responder), "RenewDelegationToken", message.hmac,
      limited_period(message.renew_period_ms, longest_ms));
}

void handle_expire_delegation_token(Services& services, Request request, Responder responder) {
  kafka::ExpireDelegationTokenRequest message;
  if (!decode(request, message, responder)) return;
  change_expiry<kafka::ExpireDelegationTokenResponse>(services, request, std::move(responder),
                                                      "ExpireDelegationToken", message.hmac,
                                                      message.expiry_time_period_ms);
}

void handle_describe_delegation_token(Services& services, Request request, Responder responder) {
  kafka::DescribeDelegationTokenRequest message;
  if (!decode(request, message, responder)) return;
  kafka::DescribeDelegationTokenResponse response;
  const ErrorCode refusal = check_token_caller(services, *request.connection);
  if (refusal != ErrorCode::kNone) return responder.send_error<decltype(response)>(refusal);
  std::set<std::string> wanted;
  if (message.owners.has_value()) {
    for (const auto& one : *message.owners) {
      wanted.insert(principal_text(one.principal_type, one.principal_name));
    }
  }
  const auto is_wanted = [&](const std::string& principal) { return wanted.contains(principal); };
  const acl::Access access = access_of(services, *request.connection, "DescribeDelegationToken");
  const sasl::TokenStore& store = services.authenticator->delegation_tokens();
  const DelegationTokens tokens = store.usable(services.clock.wall());
  std::deque<std::string> hmacs;
  for (const auto& [id, token] : tokens) {
    const bool is_asked = !message.owners.has_value() || is_wanted(token.owner) ||
                          is_wanted(token.requester) ||
                          std::ranges::any_of(token.renewers, is_wanted);
    if (!is_asked || !may_describe_token(access, request.connection->principal.name, id, token)) {
      continue;
    }
    auto& out = response.tokens.emplace_back();
    std::tie(out.principal_type, out.principal_name) = principal_parts(token.owner);
    if (request.version >= 3) {
      std::tie(out.token_requester_principal_type, out.token_requester_principal_name) =
          principal_parts(token.requester);
    }
    out.issue_timestamp = token.issue_ms;
    out.expiry_timestamp = token.expiry_ms;
    out.max_timestamp = token.max_ms;
    out.token_id = id;
    out.hmac = hmacs.emplace_back(store.hmac_of(id));
    for (const std::string& renewer : token.renewers) {
      auto& named = out.renewers.emplace_back();
      std::tie(named.principal_type, named.principal_name) = principal_parts(renewer);
    }
  }
  responder.send(response);
}

}  // namespace barnabas::api
