// The SASL steps of a Connection.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "client/connection/connection.h"
#include "client/connection/problem.h"
#include "client/connection/tls_client.h"
#include "common/escape.h"
#include "common/status.h"
#include "kafka/errors.h"
#include "kafka/messages/sasl_authenticate.h"
#include "kafka/messages/sasl_handshake.h"
#include "security/sasl/client_config.h"
#include "security/sasl/client_exchange.h"
#include "security/sasl/kerberos.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/scram.h"

namespace barnabas::client {
namespace {

constexpr std::chrono::milliseconds kLoginProbeLimit{1000};

std::string offered_mechanisms(const kafka::SaslHandshakeResponse& response) {
  const std::vector<std::string> names(response.mechanisms.begin(), response.mechanisms.end());
  return escape_text(absl::StrJoin(names, ", "));
}

absl::Status handshake_error(const kafka::SaslHandshakeResponse& response, const char* mechanism,
                             const Endpoint& peer, bool over_tls) {
  if (error_of(response) == ErrorCode::kUnsupportedSaslMechanism) {
    return with_advice(
        absl::UnauthenticatedError(absl::StrCat(code_text(error_of(response)), ": ",
                                                to_string(peer), " does not offer ", mechanism)),
        "wrong mechanism: the listener offers " + offered_mechanisms(response),
        "set sasl.mechanism to one of these, or add this one to the brokers' "
        "sasl.enabled.mechanisms");
  }
  return with_advice(
      absl::UnauthenticatedError(absl::StrCat(code_text(error_of(response)), ": ", to_string(peer),
                                              " refused the SASL handshake")),
      "wrong protocol: the listener does not use SASL, and this client does",
      absl::StrCat("use the port of a SASL listener, or security.protocol=",
                   over_tls ? "SSL" : "PLAINTEXT"));
}

absl::Status login_error(const std::string& message, const sasl::ClientSettings& login,
                         const Endpoint& peer) {
  const absl::Status status = absl::UnauthenticatedError(
      absl::StrCat("the login at ", to_string(peer), " failed: ", escape_text(message)));
  if (login.mechanism == sasl::Mechanism::kOAuthBearer) {
    return with_advice(status,
                       "the token has expired, or its key, issuer or audience is not the one that "
                       "the broker expects",
                       "the broker's log and audit log name the reason");
  }
  if (login.mechanism == sasl::Mechanism::kGssapi) {
    return with_advice(status,
                       "there is no valid ticket, the KDC does not know the broker under this host "
                       "name, or no rule of the broker maps the principal",
                       "check klist, sasl.kerberos.service.name and the broker's log");
  }
  if (login.is_delegation_token) {
    return with_advice(status, "the delegation token has expired, or its id or HMAC is wrong",
                       "the broker's log and audit log name the reason");
  }
  return with_advice(
      status,
      absl::StrCat("wrong user name or password, or the user ", escape_text(login.username),
                   " has no credential for ", sasl::name_of(*login.mechanism)),
      "the broker's log names the reason; an administrator can run barnabas user list and barnabas "
      "user passwd " +
          shell_quote(login.username));
}

// Every mechanism, in the form of Kerberos: the first reply is empty.
absl::StatusOr<sasl::KerberosClient> begin_exchange(const sasl::ClientSettings& login,
                                                    std::string secret, const Endpoint& peer) {
  if (login.mechanism == sasl::Mechanism::kGssapi) {
    return sasl::initiate_kerberos(login.kerberos, peer.host);
  }
  std::map<std::string, std::string> extensions = login.token.extensions;
  if (login.is_delegation_token) extensions["tokenauth"] = "true";
  sasl::ClientExchange exchange(*login.mechanism, login.username, std::move(secret),
                                sasl::random_text(), std::move(extensions));
  return sasl::KerberosClient(
      [exchange = std::move(exchange), has_begun = false](
          std::string_view reply) mutable -> absl::StatusOr<std::optional<std::string>> {
        if (std::exchange(has_begun, true)) return exchange.next_message(reply);
        return std::optional(exchange.first_message());
      });
}

}  // namespace

absl::Status Connection::log_in(Deadline deadline) {
  const sasl::ClientSettings& login = settings_.sasl;
  if (!uses_sasl(settings_.protocol) || !login.mechanism.has_value()) return absl::OkStatus();
  absl::StatusOr<std::string> secret = sasl::client_secret(login);
  if (!secret.ok()) {
    return with_advice(absl::UnauthenticatedError(secret.status().message()),
                       "the token file or endpoint is not available, or the client secret is wrong",
                       "check the sasl.oauthbearer.* settings of this client");
  }
  renew_at_ = Deadline::max();
  kafka::SaslHandshakeRequest hello;
  hello.mechanism = sasl::name_of(*login.mechanism);
  ASSIGN_OR_RETURN(const auto offer, call<kafka::SaslHandshakeResponse>(hello, deadline));
  if (error_of(offer.body) != ErrorCode::kNone) {
    return handshake_error(offer.body, sasl::name_of(*login.mechanism), peer_,
                           uses_tls(settings_.protocol));
  }
  const auto next_message = begin_exchange(login, *std::move(secret), peer_);
  if (!next_message.ok()) {
    return login_error(std::string(next_message.status().message()), login, peer_);
  }
  std::chrono::milliseconds lifetime{0};
  for (std::string challenge;;) {
    const absl::StatusOr<std::optional<std::string>> message = (*next_message)(challenge);
    if (!message.ok()) return login_error(std::string(message.status().message()), login, peer_);
    if (!message->has_value()) break;
    kafka::SaslAuthenticateRequest request;
    request.auth_bytes = **message;
    ASSIGN_OR_RETURN(const auto reply, call<kafka::SaslAuthenticateResponse>(request, deadline));
    if (error_of(reply.body) != ErrorCode::kNone) {
      return login_error(absl::StrCat(code_text(error_of(reply.body)), ": ",
                                      std::string(reply.body.error_message.value_or(""))),
                         login, peer_);
    }
    challenge = reply.body.auth_bytes;
    lifetime =
        std::chrono::milliseconds(std::min<int64_t>(reply.body.session_lifetime_ms, INT32_MAX));
  }
  if (lifetime.count() > 0) renew_at_ = std::chrono::steady_clock::now() + lifetime * 3 / 4;
  return absl::OkStatus();
}

// A SASL listener closes the connection at the first request, without a reason. A handshake on a
// second connection tells that apart from a broker that has stopped.
absl::Status Connection::check_login_required() const {
  if (uses_sasl(settings_.protocol) || !apis_.contains(kafka::SaslHandshakeRequest::kApiKey)) {
    return absl::OkStatus();
  }
  const Deadline deadline = std::chrono::steady_clock::now() + kLoginProbeLimit;
  const auto probe = open_unchecked(settings_, peer_, deadline);
  if (!probe.ok()) return absl::OkStatus();
  (*probe)->is_probe_ = true;
  kafka::SaslHandshakeRequest hello;
  hello.mechanism = "NONE";
  const auto offer = (*probe)->call<kafka::SaslHandshakeResponse>(hello, deadline);
  if (!offer.ok() || offer->body.mechanisms.empty()) return absl::OkStatus();
  return with_advice(
      absl::UnauthenticatedError(absl::StrCat(to_string(peer_), " requires a SASL login")),
      absl::StrCat("wrong protocol: this client does not log in, and the listener offers ",
                   offered_mechanisms(offer->body)),
      absl::StrCat("pass --command-config FILE with security.protocol=",
                   uses_tls(settings_.protocol) ? "SASL_SSL" : "SASL_PLAINTEXT",
                   ", sasl.mechanism and sasl.jaas.config"));
}

}  // namespace barnabas::client
