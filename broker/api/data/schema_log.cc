// SchemaLog (15001): another broker's schema registry reads _schemas, or appends to it (S50).

#include "kafka/messages/schema_log.h"

#include <utility>

#include "broker/api/brokers_only.h"
#include "broker/api/table.h"
#include "broker/registry/service/service.h"

namespace barnabas::api {

void handle_schema_log(Services& services, Request request, Responder responder) {
  kafka::SchemaLogRequest message;
  if (!decode(request, message, responder)) return;
  if (!may_act_as_broker(services, *request.connection, message.broker_id, "SchemaLog")) {
    return responder.send_error<kafka::SchemaLogResponse>(
        kafka::ErrorCode::kClusterAuthorizationFailed);
  }
  services.registry.leader().serve(
      message, *request.connection->loop,
      [responder = std::move(responder)](const kafka::SchemaLogResponse& response) mutable {
        responder.send(response, response.error_code);
      });
}

}  // namespace barnabas::api
