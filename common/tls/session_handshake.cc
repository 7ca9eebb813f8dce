// The handshake of a Session: certificate checks and the reasons of failures.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <glog/logging.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <cerrno>
#include <tuple>
#include <utility>

#include "common/escape.h"
#include "common/log_limit.h"
#include "common/tls/openssl.h"
#include "common/tls/session.h"

namespace barnabas::tls {
namespace {

std::pair<Failure, std::string> explain_verification(int error, const CertificateInfo& certificate,
                                                     const std::string& host) {
  const std::string name = absl::StrCat("its certificate ", certificate.subject);
  switch (error) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return {Failure::kWrongHost, absl::StrCat(name, " is not valid for ", host,
                                                certificate.hosts.empty() ? "" : ", only for ",
                                                absl::StrJoin(certificate.hosts, ", "))};
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return {Failure::kExpired,
              absl::StrCat(
                  name, " or its CA is expired or not yet valid; the certificate is valid from ",
                  format_date(certificate.not_before), " to ", format_date(certificate.not_after))};
    default:
      return {Failure::kUntrusted,
              absl::StrCat(name, ", issued by ", certificate.issuer,
                           ", is not trusted: ", X509_verify_cert_error_string(error))};
  }
}

std::pair<Failure, const char*> explain_openssl_reason(int reason) {
  switch (reason) {
    case 0:
    case SSL_R_UNEXPECTED_EOF_WHILE_READING:
      return {Failure::kClosed, "it closed the connection"};
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_HTTP_REQUEST:
    case SSL_R_HTTPS_PROXY_REQUEST:
    case SSL_R_PACKET_LENGTH_TOO_LONG:
      return {Failure::kNotTls, "it does not speak TLS"};
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_VERSION_TOO_LOW:
    case SSL_R_NO_SHARED_CIPHER:
    case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
    case SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE:
      return {Failure::kNoCommonProtocol, "there is no common TLS version or cipher suite"};
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return {Failure::kNoCertificate, "it sent no certificate, and ssl.client.auth=required"};
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
      return {Failure::kCertificateRequired, "it requires a client certificate"};
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    case SSL_R_TLSV1_ALERT_DECRYPT_ERROR:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
      return {Failure::kCertificateRefused, "it refused this side's certificate"};
    default:
      return {Failure::kOther, "TLS error"};
  }
}

}  // namespace

Session::Session(std::shared_ptr<const Context> context, int socket)
    : context_(std::move(context)), loaded_(context_->loaded()), socket_(socket) {
  attach();
  SSL_set_accept_state(ssl_);
  // A trust store without this node's own CA is one for clients.
  accepts_nodes_ = loaded_->is_node && loaded_->ca_expiry != 0 && loaded_->accepts_nodes &&
                   context_->usage().accepts_nodes.has_value();
  const ClientAuth auth = context_->settings().client_auth;
  int mode = auth != ClientAuth::kNone || accepts_nodes_ ? SSL_VERIFY_PEER : SSL_VERIFY_NONE;
  if (auth == ClientAuth::kRequired && !context_->usage().admits_without_certificate)
    mode |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  SSL_set_verify(ssl_, mode, nullptr);
}

Session::Session(std::shared_ptr<const Context> context, int socket, const std::string& host)
    : context_(std::move(context)), loaded_(context_->loaded()), socket_(socket), host_(host) {
  attach();
  SSL_set_connect_state(ssl_);
  SSL_set_verify(ssl_, SSL_VERIFY_PEER, nullptr);
  ASN1_OCTET_STRING* const address = a2i_IPADDRESS(host.c_str());
  const bool is_address = address != nullptr;
  ASN1_OCTET_STRING_free(address);
  if (!is_address) SSL_set_tlsext_host_name(ssl_, host.c_str());
  if (context_->usage().dials_nodes.has_value() || !context_->settings().verify_host) return;
  X509_VERIFY_PARAM* const expected = SSL_get0_param(ssl_);
  const int set = is_address ? X509_VERIFY_PARAM_set1_ip_asc(expected, host.c_str())
                             : X509_VERIFY_PARAM_set1_host(expected, host.data(), host.size());
  // An empty name would turn the check off.
  if (set != 1 || host.empty()) fail(Failure::kWrongHost, "it has no valid host name");
}

Session::~Session() { SSL_free(ssl_); }

Session::Step Session::handshake() {
  if (failure_ != Failure::kNone) return Step::kFailed;
  ERR_clear_error();
  const bool done = SSL_do_handshake(ssl_) == 1;
  if (!done && SSL_get_error(ssl_, -1) != SSL_ERROR_WANT_READ) fail_from_openssl();
  // After a failure this sends the alert. If the peer has gone, its own alert may still be
  // readable.
  const bool blocked = !flush_unsent() && errno == EAGAIN;
  if (failure_ != Failure::kNone) return Step::kFailed;
  if (blocked) return Step::kWantWrite;
  if (!done) return Step::kWantRead;
  if (SSL_is_server(ssl_) == 1) ++context_->counters().handshakes;
  return Step::kDone;
}

// The principal is set before the peer has proved that it holds the key. The handshake fails if it
// does not, and callers read the principal only afterwards.
int Session::verify_peer(X509_STORE_CTX* check, void* /*unused*/) {
  const auto* const ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  Session& self = *static_cast<Session*>(BIO_get_data(SSL_get_rbio(ssl)));
  const bool is_server = SSL_is_server(ssl) == 1;
  const CertificateInfo& certificate =
      self.peer_certificate_.emplace(describe(X509_STORE_CTX_get0_cert(check)));
  // Controllers stay reachable, so that an operator can remove a value that does not load.
  const bool dials_controller = !is_server && self.context_->usage().accepts_nodes != Role::kBroker;
  const bool has_trust = dials_controller || self.context_->trusts_clients();
  if (!has_trust) X509_STORE_CTX_set_error(check, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY);
  if (!has_trust || X509_verify_cert(check) != 1) {
    // Only nodes were meant to send one. This client stays anonymous, as it would in Kafka.
    if (is_server && self.context_->settings().client_auth == ClientAuth::kNone) return 1;
    const auto [failure, text] =
        explain_verification(X509_STORE_CTX_get_error(check), certificate, self.host_);
    self.fail(failure, text);
    return 0;
  }
  self.peer_expiry_ = certificate.not_after;
  const STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(check);
  for (int i = 1; !is_server && i < sk_X509_num(chain); ++i) {
    self.peer_expiry_ = std::min(self.peer_expiry_, describe(sk_X509_value(chain, i)).not_after);
  }
  for (int i = 0; !self.context_->settings().crl_location.empty() && i < sk_X509_num(chain); ++i) {
    self.peer_chain_.push_back(id_of(sk_X509_value(chain, i)));
  }
  if (!self.check_revocation()) {
    X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REVOKED);
    return 0;
  }
  if (is_server ? self.accept_client(certificate) : self.accept_server(certificate)) return 1;
  X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REJECTED);
  return 0;
}

bool Session::check_revocation() {
  if (peer_chain_.empty() || !context_->is_revoked(peer_chain_)) return true;
  return fail(Failure::kRevoked, absl::StrCat("its certificate ", peer_certificate_->subject,
                                              " or its CA is revoked (ssl.crl.location)"));
}

bool Session::accept_server(const CertificateInfo& certificate) {
  const std::optional<Role> role = context_->usage().dials_nodes;
  if (!role.has_value()) return true;
  const std::optional<NodeName> node = context_->node_of(certificate);
  if (!node.has_value() || !may_act_as(node->role, *role)) {
    return fail(Failure::kWrongIdentity, absl::StrCat("its certificate ", certificate.subject,
                                                      " names no ", role_name(*role)));
  }
  principal_ = context_->principal_of(certificate, /*is_node=*/true).value_or(Principal{});
  return true;
}

bool Session::accept_client(const CertificateInfo& certificate) {
  const Usage& usage = context_->usage();
  const std::optional<NodeName> node = context_->node_of(certificate);
  const bool is_node =
      accepts_nodes_ && node.has_value() && may_act_as(node->role, *usage.accepts_nodes);
  if (!is_node && (!usage.names_clients || context_->settings().client_auth == ClientAuth::kNone)) {
    return true;
  }
  absl::StatusOr<Principal> principal = context_->principal_of(certificate, is_node);
  if (!principal.ok()) {
    return fail(Failure::kWrongIdentity, std::string(principal.status().message()));
  }
  principal_ = *std::move(principal);
  return true;
}

bool Session::fail(Failure failure, std::string_view text) {
  if (failure_ != Failure::kNone) return false;
  failure_ = failure;
  failure_text_ = escape_text(text);
  return false;
}

void Session::fail_from_openssl() {
  const int reason = ERR_GET_REASON(ERR_peek_error());
  const std::string detail = take_error();
  auto [failure, text] = explain_openssl_reason(reason);
  // A TLS 1.2 server, and Java's in any version, reports a missing certificate with these alerts.
  const bool server_verified = SSL_is_server(ssl_) == 0 && peer_certificate_.has_value();
  if (server_verified && !loaded_->certificate.has_value() &&
      (failure == Failure::kCertificateRefused || reason == SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE)) {
    std::tie(failure, text) = explain_openssl_reason(SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED);
  }
  fail(failure, failure == Failure::kClosed ? text : absl::StrCat(text, " (", detail, ")"));
}

std::string Session::parameters() const {
  return absl::StrCat(SSL_get_version(ssl_), ", ",
                      SSL_CIPHER_standard_name(SSL_get_current_cipher(ssl_)));
}

void Session::report_failure(const Endpoint& peer) const {
  report_failed_handshake(*context_, peer, failure_text_);
  const bool refused = failure_ == Failure::kUntrusted || failure_ == Failure::kExpired ||
                       failure_ == Failure::kRevoked || failure_ == Failure::kWrongIdentity ||
                       failure_ == Failure::kNoCertificate;
  if (!refused) return;
  const std::string claimed = peer_certificate_ ? "User:" + peer_certificate_->subject : "";
  context_->usage().audit->login_failed({claimed, peer.host, context_->usage().name}, "TLS",
                                        failure_text_);
}

void report_failed_handshake(const Context& context, const Endpoint& peer,
                             std::string_view reason) {
  ++context.counters().failed_handshakes;
  static LogLimit limit(std::chrono::milliseconds(200));
  if (const auto held_back = limit.admit(system_clock().now())) {
    LOG(WARNING) << "the TLS handshake with " << peer << " on " << context.usage().name
                 << " failed: " << reason << " (" << *held_back
                 << " more since the last such line)";
  }
}

}  // namespace barnabas::tls
