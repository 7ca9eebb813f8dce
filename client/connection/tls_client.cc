#include "client/connection/tls_client.h"

#include <absl/strings/cord.h>
#include <absl/strings/str_cat.h>
#include <openssl/ssl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/mutex.h"
#include "common/status.h"
#include "common/tls/session.h"

namespace barnabas::client {
namespace {

constexpr char kTlsCausePayload[] = "barnabas/tls-cause";
constexpr char kTlsFixPayload[] = "barnabas/tls-fix";
constexpr Wire::Time kTlsDiagnosisLimit{1000};

struct TlsAdvice {
  std::string cause;
  std::string fix;
};

absl::Status with_advice(absl::Status status, const TlsAdvice& advice) {
  return client::with_advice(std::move(status), advice.cause, advice.fix);
}

TlsAdvice advice_for(tls::Failure failure, const Endpoint& peer) {
  switch (failure) {
    case tls::Failure::kUntrusted:
      return {
          "wrong CA: this client's trust store lacks the CA that signed the server's certificate",
          "set ssl.truststore.location to the cluster's CA, such as ca.pem from barnabas tls init"};
    case tls::Failure::kWrongHost:
      return {
          "wrong host name: the address, or advertised.listeners, is not in the server's "
          "certificate",
          absl::StrCat("connect by a name in the certificate, or add this one: barnabas tls init "
                       "DIR --host ",
                       peer.host)};
    case tls::Failure::kExpired:
      return {"the server's certificate was not renewed, or a clock is wrong",
              "barnabas tls init DIR --renew, then copy the new key stores to the nodes"};
    case tls::Failure::kRevoked:
      return {"this client's revocation list names the server's certificate or its CA",
              "give that node a new certificate, or connect to another node"};
    case tls::Failure::kCertificateRequired:
      return {"the listener has ssl.client.auth=required, and this client has no key store",
              "set ssl.keystore.location; barnabas tls init DIR --client NAME creates one"};
    case tls::Failure::kCertificateRefused:
      return {
          "the client's certificate is expired, from a CA that the server does not trust, or "
          "matches none of ssl.principal.mapping.rules",
          "the server's log names the reason; barnabas tls init DIR --client NAME creates another"};
    case tls::Failure::kNoCommonProtocol:
      return {"the two sides allow different TLS versions or cipher suites",
              "compare ssl.enabled.protocols and ssl.cipher.suites of the client and the server"};
    case tls::Failure::kClosed:
    case tls::Failure::kNotTls:
      return {"wrong protocol: the listener is probably plaintext, and this client uses TLS",
              "use the port of a TLS listener, or security.protocol=PLAINTEXT or SASL_PLAINTEXT"};
    default:
      return {"the connection was damaged, or the server refused it", "look at the server's log"};
  }
}

absl::Status plaintext_client_error(const Endpoint& peer) {
  return with_advice(absl::FailedPreconditionError(absl::StrCat(to_string(peer), " speaks TLS")),
                     {"wrong protocol: the listener is encrypted, and this client is not",
                      "pass --command-config FILE with security.protocol=SSL or SASL_SSL, and "
                      "ssl.truststore.location"});
}

// Reach::kOk if the handshake was tried.
Reach try_handshake(Wire& wire, const Endpoint& peer,
                    const std::shared_ptr<tls::Context>& context) {
  for (const SocketAddress& address : look_up(peer).addresses) {
    if (wire.connect(address, kTlsDiagnosisLimit) != Reach::kOk) continue;
    return wire.start_tls(context, peer.host, kTlsDiagnosisLimit) == Reach::kTimedOut
               ? Reach::kTimedOut
               : Reach::kOk;
  }
  return Reach::kRefused;
}

}  // namespace

absl::Status with_advice(absl::Status status, const std::string& cause, const std::string& fix) {
  status.SetPayload(kTlsCausePayload, absl::Cord(cause));
  status.SetPayload(kTlsFixPayload, absl::Cord(fix));
  return status;
}

absl::StatusOr<std::shared_ptr<tls::Context>> tls_context(const TlsSettings& settings) {
  static Mutex mutex;
  static auto& last = *new std::shared_ptr<tls::Context>();
  const MutexLock lock(mutex);
  if (last != nullptr && last->settings() == settings) return last;
  auto created = tls::Context::create(settings);
  if (!created.ok()) {
    return with_advice(
        absl::InvalidArgumentError(created.status().message()),
        {"an ssl.* setting of this client is wrong", "correct the client's settings file"});
  }
  last = *created;
  return last;
}

absl::Status tls_error(const Wire& wire, const Endpoint& peer) {
  const tls::Session* const session = wire.tls();
  if (session == nullptr) {
    return wire.first_bytes().starts_with("\x15\x03") ? plaintext_client_error(peer)
                                                      : absl::OkStatus();
  }
  const tls::Failure failure = session->failure();
  // A server that has shown its certificate speaks TLS, and closed for another reason.
  const bool just_closed =
      failure == tls::Failure::kClosed && session->peer_certificate().has_value();
  if (failure == tls::Failure::kNone || just_closed) return absl::OkStatus();
  // A broker that is starting or stopping also closes the connection, so that may be retried.
  const bool passing = failure == tls::Failure::kClosed || failure == tls::Failure::kOther;
  return with_advice(
      absl::Status(
          passing ? absl::StatusCode::kUnavailable : absl::StatusCode::kUnauthenticated,
          absl::StrCat("TLS with ", to_string(peer), " failed: ", session->failure_text())),
      advice_for(failure, peer));
}

Result<void> rule_out_tls_error(const absl::Status& status, const std::string& tried) {
  const auto cause = status.GetPayload(kTlsCausePayload);
  const auto fix = status.GetPayload(kTlsFixPayload);
  if (!cause.has_value() || !fix.has_value()) return {};
  ExitCode exit = ExitCode::kUnreachable;
  if (absl::IsUnauthenticated(status)) exit = ExitCode::kUnauthorised;
  if (absl::IsInvalidArgument(status)) exit = ExitCode::kUsage;
  return Problem{exit, tried, std::string(status.message()), std::string(*cause),
                 std::string(*fix)};
}

Result<void> diagnose_controller_tls(const ConnectionSettings& settings,
                                     const std::string& endpoint, const std::string& tried) {
  const auto peer = parse_endpoint(endpoint);
  if (!peer.ok()) return {};
  const bool encrypted = settings.controllers_use_tls();
  const auto context = tls_context(encrypted ? settings.tls : TlsSettings{});
  if (!context.ok()) return rule_out_tls_error(context.status(), tried);
  Wire wire;
  if (try_handshake(wire, *peer, *context) != Reach::kOk) return {};
  const bool speaks_tls = wire.tls()->peer_certificate().has_value();
  if (!encrypted)
    return speaks_tls ? rule_out_tls_error(plaintext_client_error(*peer), tried) : Result<void>();
  if (Result<void> result = rule_out_tls_error(tls_error(wire, *peer), tried); !result) {
    if (!speaks_tls)
      result.error().next =
          "if only the brokers use TLS, set controller.security.protocol=PLAINTEXT";
    return result;
  }
  if (!wire.tls()->peer_certificate()->node.has_value() ||
      tls::may_act_as(wire.tls()->peer_certificate()->node->role, tls::Role::kController)) {
    // gRPC closes the connection without an alert.
    const auto failure = settings.tls.keystore.empty() ? tls::Failure::kCertificateRequired
                                                       : tls::Failure::kCertificateRefused;
    const TlsAdvice advice = advice_for(failure, *peer);
    return Problem{
        ExitCode::kUnauthorised, tried,
        absl::StrCat(endpoint, " closed the connection after the TLS handshake"), advice.cause,
        failure == tls::Failure::kCertificateRequired
            ? advice.fix
            : "use a certificate from the cluster's CA: barnabas tls init DIR --client NAME"};
  }
  return {};  // a broker's port
}

absl::StatusOr<RdkafkaTls> rdkafka_tls(const TlsSettings& settings) {
  ASSIGN_OR_RETURN(const auto context, tls_context(settings));
  const std::shared_ptr<const tls::Loaded> loaded = context->loaded();
  const tls::Credentials& own = loaded->credentials;
  RdkafkaTls out;
  out.properties = {
      {"ssl.endpoint.identification.algorithm", settings.verify_host ? "https" : "none"}};
  if (!settings.crl_location.empty()) {
    out.properties.emplace_back("ssl.crl.location", settings.crl_location);
  }
  if (!own.key.empty()) out.properties.emplace_back("ssl.key.pem", own.key);
  // ssl.certificate.pem would drop the intermediate CAs, and ssl.ca.pem reads no anchors.
  for (const auto& [key, pem] : {std::pair("ssl.certificate.location", &own.chain),
                                 std::pair("ssl.ca.location", &own.anchors)}) {
    if (pem->empty()) continue;
    const Fd& file = out.files.emplace_back(::memfd_create(key, MFD_CLOEXEC));
    if (!file.ok() || ::write(file.get(), pem->data(), pem->size()) != std::ssize(*pem)) {
      return with_advice(absl::InvalidArgumentError("cannot pass the certificates to librdkafka"),
                         {"the process is out of memory or file descriptors", "ulimit -a"});
    }
    out.properties.emplace_back(key, absl::StrCat("/proc/self/fd/", file.get()));
  }
  return out;
}

absl::Status skip_certificate_checks(const TlsSettings& settings) {
  ASSIGN_OR_RETURN(const auto context, tls_context(settings));
  SSL_CTX_set_cert_verify_callback(
      context->loaded()->ssl.get(), [](X509_STORE_CTX*, void*) { return 1; }, nullptr);
  return absl::OkStatus();
}

}  // namespace barnabas::client
