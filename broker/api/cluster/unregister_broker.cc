// UnregisterBroker (64): removes a decommissioned broker from the cluster's metadata. Forwarded.

#include "kafka/messages/unregister_broker.h"

#include <utility>

#include "broker/api/forwarding.h"
#include "broker/api/table.h"

namespace barnabas::api {

void handle_unregister_broker(Services& services, Request request, Responder responder) {
  kafka::UnregisterBrokerRequest message;
  if (!decode(request, message, responder)) return;
  proto::AdminRequest admin;
  admin.mutable_unregister_broker()->set_broker(message.broker_id);
  forward(services, request, std::move(admin), kForwardTimeoutMs,
          [responder = std::move(responder)](Forwarded forwarded) mutable {
            responder.send_error<kafka::UnregisterBrokerResponse>(forwarded.error,
                                                                  forwarded.message);
          });
}

}  // namespace barnabas::api
