// SaslHandshake (17) and SaslAuthenticate (36) on a listener without SASL. On the others,
// network::SaslGate serves them.

#include "broker/api/table.h"
#include "kafka/errors.h"
#include "kafka/messages/sasl_authenticate.h"
#include "kafka/messages/sasl_handshake.h"

namespace barnabas::api {

void handle_sasl_handshake(Services& /*services*/, Request request, Responder responder) {
  kafka::SaslHandshakeRequest message;
  if (!decode(request, message, responder)) return;
  responder.send_error<kafka::SaslHandshakeResponse>(kafka::ErrorCode::kIllegalSaslState);
}

void handle_sasl_authenticate(Services& /*services*/, Request request, Responder responder) {
  kafka::SaslAuthenticateRequest message;
  if (!decode(request, message, responder)) return;
  responder.send_error<kafka::SaslAuthenticateResponse>(
      kafka::ErrorCode::kIllegalSaslState,
      "This listener does not use SASL. Check the client's security.protocol.");
}

}  // namespace barnabas::api
