// GetTelemetrySubscriptions (71) and PushTelemetry (72). As in Kafka, they need no ACL: the
// subscriptions decide whose metrics are kept.

#include "broker/clients/telemetry.h"

#include <utility>

#include "broker/api/client_identity.h"
#include "broker/api/table.h"
#include "kafka/messages/get_telemetry_subscriptions.h"
#include "kafka/messages/push_telemetry.h"
#include "kafka/records/batch.h"

namespace barnabas::api {
namespace {

clients::TelemetrySender telemetry_sender(const Request& request, const Uuid& instance) {
  return {identity_of(request), request.connection->peer.port, instance};
}

}  // namespace

void handle_get_telemetry_subscriptions(Services& services, Request request, Responder responder) {
  using Response = kafka::GetTelemetrySubscriptionsResponse;
  kafka::GetTelemetrySubscriptionsRequest message;
  if (!decode(request, message, responder)) return;
  const clients::TelemetryTerms terms = services.telemetry.subscribe(
      telemetry_sender(request, message.client_instance_id), request.received);
  if (terms.error != kafka::ErrorCode::kNone) return responder.send_error<Response>(terms.error);
  Response response;
  response.client_instance_id = terms.instance;
  response.subscription_id = terms.subscription_id;
  for (const kafka::Codec codec :
       {kafka::Codec::kZstd, kafka::Codec::kLz4, kafka::Codec::kGzip, kafka::Codec::kSnappy}) {
    response.accepted_compression_types.push_back(static_cast<int8_t>(codec));
  }
  response.push_interval_ms = terms.interval_ms;
  response.telemetry_max_bytes = static_cast<int32_t>(services.telemetry.max_bytes());
  // Only the latest push is kept, so counters must be totals.
  response.delta_temporality = false;
  response.requested_metrics.assign(terms.metrics.begin(), terms.metrics.end());
  responder.send(response);
}

void handle_push_telemetry(Services& services, Request request, Responder responder) {
  kafka::PushTelemetryRequest message;
  if (!decode(request, message, responder)) return;
  const clients::TelemetryPush push{message.subscription_id, message.terminating,
                                    message.compression_type, message.metrics};
  responder.send_error<kafka::PushTelemetryResponse>(services.telemetry.push(
      telemetry_sender(request, message.client_instance_id), push, request.received));
}

}  // namespace barnabas::api
