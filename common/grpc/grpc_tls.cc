#include "common/grpc/grpc_tls.h"

#include <grpc/grpc_security.h>
#include <grpcpp/security/tls_credentials_options.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "common/mutex.h"
#include "common/status.h"
#include "common/tls/openssl.h"

namespace barnabas {
namespace {

// The C++ API can reload only from PEM files, so this uses the callback of the C API.
class ReloadingCredentials final : public grpc::ServerCredentials {
 public:
  explicit ReloadingCredentials(std::shared_ptr<tls::Context> context)
      : context_(std::move(context)) {}

  void SetAuthMetadataProcessor(
      const std::shared_ptr<grpc::AuthMetadataProcessor>& /*unused*/) override {}

 private:
  int AddPortToServer(const std::string& address, grpc_server* server) override {
    const auto request = context_->settings().client_auth == ClientAuth::kRequired
                             ? GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY
                             : GRPC_SSL_REQUEST_CLIENT_CERTIFICATE_AND_VERIFY;
    grpc_server_credentials* const credentials = grpc_ssl_server_credentials_create_with_options(
        grpc_ssl_server_credentials_create_options_using_config_fetcher(request, fetch, this));
    const int port = grpc_server_add_http2_port(server, address.c_str(), credentials);
    grpc_server_credentials_release(credentials);
    return port;
  }

  static grpc_ssl_certificate_config_reload_status fetch(
      void* argument, grpc_ssl_server_certificate_config** config) {
    auto& self = *static_cast<ReloadingCredentials*>(argument);
    const std::shared_ptr<const tls::Loaded> loaded = self.context_->loaded();
    const MutexLock lock(self.mutex_);
    if (std::exchange(self.given_, loaded) == loaded) {
      return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
    }
    const tls::Credentials& own = loaded->credentials;
    const grpc_ssl_pem_key_cert_pair pair{own.key.c_str(), own.chain.c_str()};
    *config = grpc_ssl_server_certificate_config_create(own.anchors.c_str(), &pair, 1);
    return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW;
  }

  const std::shared_ptr<tls::Context> context_;
  Mutex mutex_;
  std::shared_ptr<const tls::Loaded> given_ GUARDED_BY(mutex_);
};

}  // namespace

std::shared_ptr<grpc::ServerCredentials> grpc_server_tls(std::shared_ptr<tls::Context> context) {
  return std::make_shared<ReloadingCredentials>(std::move(context));
}

std::shared_ptr<grpc::ChannelCredentials> grpc_channel_tls(const tls::Context& context,
                                                           bool anonymous) {
  namespace experimental = grpc::experimental;
  tls::Credentials own = context.loaded()->credentials;
  if (anonymous) own.key = own.chain = "";
  if (context.settings().verify_host && !context.usage().dials_nodes.has_value()) {
    return grpc::SslCredentials({own.anchors, own.key, own.chain});
  }
  // Also keeps gRPC initialized while the options below exist.
  const auto initialized = grpc::InsecureChannelCredentials();
  std::vector<experimental::IdentityKeyCertPair> identity;
  if (!own.key.empty()) identity.push_back({own.key, own.chain});
  experimental::TlsChannelCredentialsOptions options;
  if (!own.anchors.empty() || !identity.empty()) {
    options.set_certificate_provider(
        std::make_shared<experimental::StaticDataCertificateProvider>(own.anchors, identity));
  }
  if (!own.anchors.empty()) options.watch_root_certs();
  if (!identity.empty()) options.watch_identity_key_cert_pairs();
  options.set_verify_server_certs(true);
  // These two turn off only the check of the host name.
  options.set_certificate_verifier(std::make_shared<experimental::NoOpCertificateVerifier>());
  options.set_check_call_host(false);
  return experimental::TlsCredentials(options);
}

absl::StatusOr<std::optional<tls::Role>> identify_grpc_caller(const tls::Context& context,
                                                              const grpc::AuthContext* peer,
                                                              Caller& caller) {
  std::optional<tls::Role> role;
  if (peer == nullptr) return role;
  const auto types = peer->FindPropertyValues(GRPC_TRANSPORT_SECURITY_TYPE_PROPERTY_NAME);
  caller.tls = !types.empty() && types.front() == GRPC_SSL_TRANSPORT_SECURITY_TYPE;
  const auto certificate = grpc_peer_certificate(peer);
  if (!certificate.has_value()) return role;
  if (const auto node = context.node_of(*certificate)) role = node->role;
  if (role.has_value() || context.settings().client_auth != ClientAuth::kNone) {
    ASSIGN_OR_RETURN(caller.principal, context.principal_of(*certificate, role.has_value()));
  }
  return role;
}

std::vector<tls::CertificateId> grpc_peer_chain(const tls::Context& context,
                                                const grpc::AuthContext* peer) {
  if (peer == nullptr || context.settings().crl_location.empty()) return {};
  std::string pem;
  for (const char* name :
       {GRPC_X509_PEM_CERT_PROPERTY_NAME, GRPC_X509_PEM_CERT_CHAIN_PROPERTY_NAME}) {
    for (const grpc::string_ref& value : peer->FindPropertyValues(name)) {
      pem.append(value.data(), value.size());
    }
  }
  std::vector<tls::CertificateId> chain = tls::ids_in_pem(pem);
  // gRPC does not tell which chain it has verified.
  const tls::Certificates trusted = tls::read_certificates(context.loaded()->credentials.trust);
  for (size_t i = 0; i < chain.size(); ++i) {
    for (const auto& ca : trusted) {
      const tls::CertificateId id = tls::id_of(ca.get());
      if (tls::describe(ca.get()).subject == chain[i].issuer &&
          std::ranges::count(chain, id) == 0) {
        chain.push_back(id);
      }
    }
  }
  return chain;
}

bool shares_principal(const tls::Context& context, const Principal& peer) {
  const std::shared_ptr<const tls::Loaded> own = context.loaded();
  if (!own->certificate.has_value()) return false;
  const auto principal = context.principal_of(*own->certificate, /*is_node=*/true);
  return principal.ok() && principal->name == peer.name;
}

std::optional<tls::CertificateInfo> grpc_peer_certificate(const grpc::AuthContext* peer) {
  if (peer == nullptr) return std::nullopt;
  const auto found = peer->FindPropertyValues(GRPC_X509_PEM_CERT_PROPERTY_NAME);
  if (found.empty()) return std::nullopt;
  return tls::describe_pem({found.front().data(), found.front().size()});
}

}  // namespace barnabas
