// Replica fetches, durable reports, transaction markers and AddPartitionsToTxn from version 4 come
// from brokers. On any listener but a plaintext one they need a broker's certificate, whatever the
// ACLs say and even without an authorizer.

#pragma once

#include <cstdint>

#include "broker/api/request.h"
#include "broker/api/services.h"

namespace barnabas::api {

// Whether the connection may act as the broker `id`. A refusal goes to the audit log.
bool may_act_as_broker(const Services& services, const ConnectionFacts& connection, int32_t id,
                       const char* api);

// The same for the *ShareGroupState APIs, whose requests do not say which broker sends them.
bool may_act_as_some_broker(const Services& services, const ConnectionFacts& connection,
                            const char* api);

// Whether the requests of this connection must pass refuse_coordinator_request().
inline bool is_secured_client(const ConnectionFacts& connection) {
  return connection.protocol != SecurityProtocol::kPlaintext &&
         !connection.principal.node.has_value();
}

// Responds to a client's WriteTxnMarkers or broker-version AddPartitionsToTxn, and returns true.
// Abort markers pass if the caller is a super user or an ACL allows it Alter or ClusterAction on
// the cluster: that is how an operator ends a hanging transaction.
bool refuse_coordinator_request(const Services& services, const Request& request,
                                Responder& responder);

}  // namespace barnabas::api
