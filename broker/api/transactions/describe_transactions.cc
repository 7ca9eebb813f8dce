// DescribeTransactions (65): the state of transactional ids that this broker coordinates.

#include "kafka/messages/describe_transactions.h"

#include <string>
#include <utility>
#include <vector>

#include "broker/api/repeats.h"
#include "broker/api/table.h"
#include "broker/transaction/service/service.h"

namespace barnabas::api {
namespace {

// The response borrows from both arguments.
kafka::DescribeTransactionsResponse::TransactionState describe_transaction(
    std::string_view id, const transaction::Result& result) {
  kafka::DescribeTransactionsResponse::TransactionState out;
  out.transactional_id = id;
  out.error_code = code(result.error);
  if (result.described.empty()) return out;
  const transaction::Metadata& state = result.described.front().metadata;
  out.transaction_state = transaction::name_of(state.state);
  out.transaction_timeout_ms = state.timeout_ms;
  out.transaction_start_time_ms = state.started_ms;
  out.producer_id = state.producer.id;
  out.producer_epoch = state.producer.epoch;
  for (const transaction::NamedPartition& partition : state.partitions) {
    if (out.topics.empty() || out.topics.back().topic != partition.topic) {
      out.topics.emplace_back().topic = partition.topic;
    }
    // A transaction can include the same partition of two topics that had one name.
    auto& indexes = out.topics.back().partitions;
    if (indexes.empty() || indexes.back() != partition.index) indexes.push_back(partition.index);
  }
  return out;
}

}  // namespace

void handle_describe_transactions(Services& services, Request request, Responder responder) {
  kafka::DescribeTransactionsRequest message;
  if (!decode(request, message, responder)) return;
  drop_repeats(message.transactional_ids);
  std::vector<transaction::Command> commands;
  commands.reserve(message.transactional_ids.size());
  for (const std::string_view id : message.transactional_ids) {
    commands.emplace_back(transaction::DescribeCommand{std::string(id)});
  }
  auto respond =
      [frame = request.frame, ids = std::move(message.transactional_ids),
       responder = std::move(responder)](const std::vector<transaction::Result>& results) mutable {
        kafka::DescribeTransactionsResponse response;
        for (size_t i = 0; i < ids.size(); ++i) {
          response.transaction_states.push_back(describe_transaction(ids[i], results[i]));
        }
        responder.send(response, first_error_of(response.transaction_states));
      };
  if (services.transactions == nullptr) {
    const transaction::Result unavailable{.error = kafka::ErrorCode::kCoordinatorNotAvailable};
    return respond(std::vector(commands.size(), unavailable));
  }
  services.transactions->coordinator().ask_all(std::move(commands), *request.connection->loop,
                                               std::move(respond));
}

}  // namespace barnabas::api
