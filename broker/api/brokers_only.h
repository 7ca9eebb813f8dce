// Replica fetches, durable reports, transaction markers and AddPartitionsToTxn from version 4 come
// from brokers. On any listener but a plaintext one they need a broker's certificate, whatever the
// ACLs say and even without an authorizer. With security.strict, so they do on a plaintext one that
// is left over beside a secured inter-broker listener.

#pragma once

#include <cstdint>

#include "broker/api/request.h"
#include "broker/api/services.h"

namespace barnabas::api {

// The client.id of what coordinators send to other brokers.
inline constexpr std::string_view kPeerClientId = "barnabas-transactions";

// Whether the connection may act as the broker `id`. A refusal goes to the audit log.
bool may_act_as_broker(const Services& services, const ConnectionFacts& connection, int32_t id,
                       const char* api);

// The same for the *ShareGroupState APIs, whose requests do not say which broker sends them.
bool may_act_as_some_broker(const Services& services, const ConnectionFacts& connection,
                            const char* api);

// Whether anybody on this connection's listener may claim to be a broker.
inline bool trusts_any_broker(const Services& services, const ConnectionFacts& connection) {
  return connection.protocol == SecurityProtocol::kPlaintext &&
         (services.options.brokers_use_plaintext || !services.options.access.strict);
}

// Whether the requests of this connection must pass refuse_coordinator_request().
inline bool is_secured_client(const Services& services, const ConnectionFacts& connection) {
  return !connection.principal.node.has_value() && !trusts_any_broker(services, connection);
}

// Responds to a client's WriteTxnMarkers or broker-version AddPartitionsToTxn, and returns true.
// Abort markers pass if the caller is a super user or an ACL allows it Alter or ClusterAction on
// the cluster: that is how an operator ends a hanging transaction.
bool refuse_coordinator_request(const Services& services, const Request& request,
                                Responder& responder);

}  // namespace barnabas::api
