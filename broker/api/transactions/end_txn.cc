// EndTxn (26): responds when the decision is durable, before the markers are written. Version 5
// also bumps the producer epoch (KIP-890).

#include "kafka/messages/end_txn.h"

#include <string>
#include <utility>

#include "broker/api/table.h"
#include "broker/transaction/service/service.h"

namespace barnabas::api {

void handle_end_txn(Services& services, Request request, Responder responder) {
  constexpr int16_t kProducerFencedVersion = 2;
  constexpr int16_t kEpochBumpVersion = 5;
  kafka::EndTxnRequest message;
  if (!decode(request, message, responder)) return;
  transaction::ask(
      services,
      transaction::EndCommand{.id = std::string(message.transactional_id),
                              .producer = {message.producer_id, message.producer_epoch},
                              .commit = message.committed,
                              .bump_epoch = request.version >= kEpochBumpVersion},
      *request.connection->loop,
      [responder = std::move(responder), knows_fenced = request.version >= kProducerFencedVersion](
          const transaction::Result& result) mutable {
        kafka::EndTxnResponse response;
        response.error_code = code(transaction::for_client(result.error, knows_fenced));
        response.producer_id = result.producer.id;
        response.producer_epoch = result.producer.epoch;
        responder.send(response, response.error_code);
      });
}

}  // namespace barnabas::api
