// AddOffsetsToTxn (25): adds the group's partition of __consumer_offsets to a transaction.

#include "kafka/messages/add_offsets_to_txn.h"

#include <memory>
#include <string>
#include <utility>

#include "broker/api/table.h"
#include "broker/group/coordinator.h"
#include "broker/transaction/service/service.h"
#include "common/topic_names.h"

namespace barnabas::api {
namespace {

class AddOffsetsCall : public AsyncCall<AddOffsetsCall> {
 public:
  using AsyncCall::AsyncCall;

  void run() {
    if (!decode(request_, message_, responder_)) return;
    if (services_.groups.locate(message_.group_id).topic_exists) return add();
    // Clients send this request before they look for the group's coordinator.
    services_.groups.offsets_topic().create(*request_.connection->loop,
                                            [self = shared_from_this()] { self->add(); });
  }

 private:
  static constexpr int16_t kProducerFencedVersion = 2;

  void add() {
    const coordinator::Place at = services_.groups.locate(message_.group_id);
    if (!at.topic_exists) return respond(kafka::ErrorCode::kCoordinatorLoadInProgress);
    transaction::add_partitions(
        services_,
        {std::string(message_.transactional_id),
         {message_.producer_id, message_.producer_epoch},
         transaction::AddCommand::Mode::kFromClient,
         {}},
        {{kOffsetsTopic, at.partition.index.value(), at.partition.topic}},
        *request_.connection->loop,
        [self = shared_from_this()](const TransactionVerifier::Result& result) {
          const kafka::ErrorCode error = result.errors.at(0);
          const bool was_deleted = error == kafka::ErrorCode::kUnknownTopicOrPartition;
          self->respond(was_deleted ? kafka::ErrorCode::kCoordinatorLoadInProgress : error);
        });
  }

  void respond(kafka::ErrorCode error) {
    responder_.send_error<kafka::AddOffsetsToTxnResponse>(
        transaction::for_client(error, request_.version >= kProducerFencedVersion));
  }

  kafka::AddOffsetsToTxnRequest message_;
};

}  // namespace

void handle_add_offsets_to_txn(Services& services, Request request, Responder responder) {
  std::make_shared<AddOffsetsCall>(services, std::move(request), std::move(responder))->run();
}

}  // namespace barnabas::api
