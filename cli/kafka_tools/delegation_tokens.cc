// kafka-delegation-tokens: creates, renews, expires and describes delegation tokens.

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/time/time.h>

#include "cli/kafka_tools/framework/setting.h"
#include "common/escape.h"
#include "kafka/messages/create_delegation_token.h"
#include "kafka/messages/describe_delegation_token.h"
#include "kafka/messages/expire_delegation_token.h"
#include "kafka/messages/renew_delegation_token.h"

namespace barnabas::cli::kafka_tools {
namespace {

using DescribedToken = kafka::DescribeDelegationTokenResponse::DescribedDelegationToken;

struct TokenPrincipal {
  std::string principal_type;
  std::string principal_name;
};

Result<std::vector<TokenPrincipal>> token_principals(const Arguments& arguments, const char* flag) {
  std::vector<TokenPrincipal> out;
  for (std::string text : arguments.values(flag)) {
    absl::StripAsciiWhitespace(&text);
    const size_t colon = text.find(':');
    if (colon == std::string::npos) {
      return input_error(absl::StrCat("--", flag, " takes TYPE:NAME, such as User:alice, not '",
                                      escape_text(text), "'"));
    }
    out.push_back({text.substr(0, colon), text.substr(colon + 1)});
  }
  return out;
}

// The result borrows from `principals`.
template <class Field>
std::vector<Field> principal_fields(const std::vector<TokenPrincipal>& principals) {
  std::vector<Field> out;
  for (const TokenPrincipal& principal : principals) {
    Field& field = out.emplace_back();
    field.principal_type = principal.principal_type;
    field.principal_name = principal.principal_name;
  }
  return out;
}

std::string token_principal_text(std::string_view type, std::string_view name) {
  return std::string(type).append(":").append(name);
}

// As Java prints a list.
template <class Principal>
std::string token_principal_list(const std::vector<Principal>& principals) {
  const auto add = [](std::string* out, const Principal& one) {
    out->append(token_principal_text(one.principal_type, one.principal_name));
  };
  return absl::StrCat("[", absl::StrJoin(principals, ", ", add), "]");
}

std::string token_date(int64_t ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M", absl::FromUnixMillis(ms), absl::LocalTimeZone());
}

void print_tokens(const std::vector<DescribedToken>& tokens, std::ostream& out) {
  const auto print_row = [&](const std::vector<std::string>& cells) {
    constexpr size_t kWidths[] = {15, 30, 15, 15, 25, 15, 15, 15};
    for (size_t i = 0; i < cells.size(); ++i) {
      out << (i == 0 ? '\n' : ' ') << pad(cells[i], kWidths[i]);
    }
    out << '\n';
  };
  print_row(
      {"TOKENID", "HMAC", "OWNER", "REQUESTER", "RENEWERS", "ISSUEDATE", "EXPIRYDATE", "MAXDATE"});
  for (const DescribedToken& token : tokens) {
    print_row({std::string(token.token_id), absl::Base64Escape(std::string(token.hmac)),
               token_principal_text(token.principal_type, token.principal_name),
               token_principal_text(token.token_requester_principal_type,
                                    token.token_requester_principal_name),
               token_principal_list(token.renewers), token_date(token.issue_timestamp),
               token_date(token.expiry_timestamp), token_date(token.max_timestamp)});
  }
}

template <class Request>
Result<client::Received<typename Request::ResponseType>> send_token_request(
    const Arguments& arguments, const Request& request) {
  TRY_ASSIGN(const auto cluster, find_cluster(arguments));
  TRY_ASSIGN(auto response,
             as_result(cluster->pool().ask<typename Request::ResponseType>(request)));
  TRY(check_code(error_of(response.body), std::nullopt));
  return response;
}

Result<void> create_token(const Arguments& arguments, std::ostream& out) {
  TRY_ASSIGN(const auto renewers, token_principals(arguments, "renewer-principal"));
  TRY_ASSIGN(const auto owners, token_principals(arguments, "owner-principal"));
  kafka::CreateDelegationTokenRequest request;
  TRY_ASSIGN(request.max_lifetime_ms, arguments.number("max-life-time-period"));
  request.renewers = principal_fields<decltype(request)::CreatableRenewers>(renewers);
  if (!owners.empty()) {
    request.owner_principal_type = owners[0].principal_type;
    request.owner_principal_name = owners[0].principal_name;
  }
  out << "Calling create token operation with renewers :"
      << escape_text(token_principal_list(renewers))
      << " , max-life-time-period :" << request.max_lifetime_ms << '\n';
  TRY_ASSIGN(const auto response, send_token_request(arguments, request));
  const kafka::CreateDelegationTokenResponse& created = response.body;
  DescribedToken token;
  token.token_id = created.token_id;
  token.hmac = created.hmac;
  token.principal_type = created.principal_type;
  token.principal_name = created.principal_name;
  token.token_requester_principal_type = created.token_requester_principal_type;
  token.token_requester_principal_name = created.token_requester_principal_name;
  token.renewers = principal_fields<decltype(token.renewers)::value_type>(renewers);
  token.issue_timestamp = created.issue_timestamp_ms;
  token.expiry_timestamp = created.expiry_timestamp_ms;
  token.max_timestamp = created.max_timestamp_ms;
  out << "Created delegation token with tokenId : " << escape_text(token.token_id) << '\n';
  print_tokens({token}, out);
  return {};
}

// `action` is "renew" or "expire", and `period` the request's field for the value of `flag`.
template <class Request>
Result<void> change_token_expiry(const Arguments& arguments, const char* action, const char* flag,
                                 int64_t Request::* period, std::ostream& out) {
  const std::string text = arguments.value_or("hmac", "");
  std::string hmac;
  if (!absl::Base64Unescape(text, &hmac)) {
    return input_error("--hmac takes the token's HMAC in base64");
  }
  Request request;
  request.hmac = hmac;
  TRY_ASSIGN(request.*period, arguments.number(flag));
  out << "Calling " << action << " token operation with hmac :" << escape_text(text) << " , "
      << action << "-time-period :" << request.*period << '\n';
  TRY_ASSIGN(const auto response, send_token_request(arguments, request));
  // As in Apache's tool, no line feed follows.
  out << "Completed " << action
      << " operation. New expiry date : " << token_date(response.body.expiry_timestamp_ms);
  return {};
}

Result<void> describe_tokens(const Arguments& arguments, std::ostream& out) {
  TRY_ASSIGN(const auto owners, token_principals(arguments, "owner-principal"));
  kafka::DescribeDelegationTokenRequest request;
  if (owners.empty()) {
    request.owners.reset();
    out << "Calling describe token operation for current user.\n";
  } else {
    request.owners = principal_fields<decltype(request)::DescribeDelegationTokenOwner>(owners);
    out << "Calling describe token operation for owners: "
        << escape_text(token_principal_list(owners)) << '\n';
  }
  TRY_ASSIGN(const auto response, send_token_request(arguments, request));
  out << "Total number of tokens : " << response.body.tokens.size();
  print_tokens(response.body.tokens, out);
  return {};
}

Result<void> run_token_action(const Arguments& arguments, std::ostream& out) {
  if (arguments.has("create")) return create_token(arguments, out);
  if (arguments.has("describe")) return describe_tokens(arguments, out);
  if (arguments.has("renew")) {
    return change_token_expiry(arguments, "renew", "renew-time-period",
                               &kafka::RenewDelegationTokenRequest::renew_period_ms, out);
  }
  return change_token_expiry(arguments, "expire", "expiry-time-period",
                             &kafka::ExpireDelegationTokenRequest::expiry_time_period_ms, out);
}

}  // namespace

int delegation_tokens(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = with_common({
      {"create", Takes::kNothing, "Create a token"},
      {"renew", Takes::kNothing, "Extend a token's validity"},
      {"expire", Takes::kNothing, "End a token, now or later"},
      {"describe", Takes::kNothing, "Show tokens, with their HMACs"},
      {"owner-principal", Takes::kValues,
       "User:NAME. The owner of the new token, or the user whose tokens to show"},
      {"renewer-principal", Takes::kValues, "User:NAME that may renew the new token; repeatable"},
      {"max-life-time-period", Takes::kValue, "Lifetime in ms; -1: the brokers' maximum"},
      {"renew-time-period", Takes::kValue, "Validity from now in ms; -1: the brokers' maximum"},
      {"expiry-time-period", Takes::kValue, "Time until the token ends in ms; -1: at once"},
      {"hmac", Takes::kValue, "The token's HMAC, in base64"},
  });
  Invocation call("Create, renew, expire and describe delegation tokens.", flags, streams);
  if (const auto code = call.read(words)) return *code;
  if (call.count({"create", "renew", "expire", "describe"}) != 1) {
    return call.misuse(
        "Command must include exactly one action: --create, --renew, --expire or --describe");
  }
  for (const auto& [flag, is_required] :
       {std::pair("bootstrap-server", true), std::pair("command-config", true),
        std::pair("max-life-time-period", call.has("create")),
        std::pair("hmac", call.has("renew") || call.has("expire")),
        std::pair("renew-time-period", call.has("renew")),
        std::pair("expiry-time-period", call.has("expire"))}) {
    if (is_required && !call.has(flag)) return call.missing(flag);
  }
  for (const std::string& conflict :
       {call.conflict("create", {"hmac", "renew-time-period", "expiry-time-period"}),
        call.conflict("renew", {"renewer-principal", "owner-principal", "max-life-time-period",
                                "expiry-time-period"}),
        call.conflict("expire", {"owner-principal", "max-life-time-period", "renew-time-period"}),
        call.conflict("describe", {"hmac", "max-life-time-period", "renew-time-period",
                                   "expiry-time-period"})}) {
    if (!conflict.empty()) return call.misuse(conflict);
  }
  return exit_code(run_token_action(call, streams.out), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
