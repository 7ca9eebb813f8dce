// InitProducerId (22). Any broker gives an idempotent producer a fresh id with epoch 0. With a
// transactional id, its coordinator bumps the epoch, which fences the earlier instances.

#include "kafka/messages/init_producer_id.h"

#include <string>
#include <utility>

#include "broker/api/producer_ids.h"
#include "broker/api/table.h"
#include "broker/transaction/service/service.h"

namespace barnabas::api {
namespace {

void refuse(Responder& responder, kafka::ErrorCode error) {
  kafka::InitProducerIdResponse response;
  response.error_code = code(error);
  response.producer_epoch = -1;
  responder.send(response, response.error_code);
}

void init_transactional(Services& services, const Request& request,
                        const kafka::InitProducerIdRequest& message, Responder responder) {
  constexpr int16_t kProducerFencedVersion = 4;
  const transaction::Producer expected{message.producer_id, message.producer_epoch};
  const bool is_pair =
      expected == transaction::Producer() || (expected.id >= 0 && expected.epoch >= 0);
  if (message.transactional_id->empty() || !is_pair) {
    return refuse(responder, kafka::ErrorCode::kInvalidRequest);
  }
  transaction::ask(
      services,
      transaction::InitCommand{.id = std::string(*message.transactional_id),
                               .timeout_ms = message.transaction_timeout_ms,
                               .expected = expected,
                               .user = request.connection->user()},
      *request.connection->loop,
      [responder = std::move(responder), knows_fenced = request.version >= kProducerFencedVersion](
          const transaction::Result& result) mutable {
        kafka::InitProducerIdResponse response;
        response.error_code = code(transaction::for_client(result.error, knows_fenced));
        response.producer_id = result.producer.id;
        response.producer_epoch = result.producer.epoch;
        responder.send(response, response.error_code);
      });
}

}  // namespace

void handle_init_producer_id(Services& services, Request request, Responder responder) {
  kafka::InitProducerIdRequest message;
  if (!decode(request, message, responder)) return;
  if (message.transactional_id.has_value()) {
    return init_transactional(services, request, message, std::move(responder));
  }
  services.producer_ids.next(*request.connection->loop, [responder = std::move(responder)](
                                                            absl::StatusOr<ProducerId> id) mutable {
    // The controller is unreachable for now. Clients retry this error.
    if (!id.ok()) return refuse(responder, kafka::ErrorCode::kCoordinatorLoadInProgress);
    kafka::InitProducerIdResponse response;
    response.producer_id = id->value();
    response.producer_epoch = 0;
    responder.send(response);
  });
}

}  // namespace barnabas::api
