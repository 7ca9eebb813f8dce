// gRPC credentials from a tls::Context, and the certificates of gRPC peers. gRPC gets only key
// pairs that the context has checked: it aborts or stops listening on some bad ones.

#pragma once

#include <grpcpp/grpcpp.h>

#include <memory>
#include <optional>

#include "common/caller.h"
#include "common/tls/context.h"

namespace barnabas {

// Each new connection uses the context's current certificates. Clients are always asked for one.
std::shared_ptr<grpc::ServerCredentials> grpc_server_tls(std::shared_ptr<tls::Context> context);
// For one channel. It verifies the server's chain; a node must then check grpc_peer_certificate().
// `anonymous`: it presents no certificate.
std::shared_ptr<grpc::ChannelCredentials> grpc_channel_tls(const tls::Context& context,
                                                           bool anonymous = false);

// Fills the principal and `tls` of `caller`, and returns the caller's role if it is a node. Fails
// if the mapping rules give its certificate no name.
absl::StatusOr<std::optional<tls::Role>> identify_grpc_caller(const tls::Context& context,
                                                              const grpc::AuthContext* peer,
                                                              Caller& caller);
// The peer's certificate, the CAs that it sent, and their issuers in the trust store. Empty without
// ssl.crl.location.
std::vector<tls::CertificateId> grpc_peer_chain(const tls::Context& context,
                                                const grpc::AuthContext* peer);
// Whether `peer` has the principal of the context's own certificate. A Deny for such a controller
// does not end its Raft streams: without a quorum, that ACL could not be removed.
bool shares_principal(const tls::Context& context, const Principal& peer);
// gRPC has verified it.
std::optional<tls::CertificateInfo> grpc_peer_certificate(const grpc::AuthContext* peer);

}  // namespace barnabas
