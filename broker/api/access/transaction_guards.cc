#include <string_view>
#include <vector>

#include "broker/api/access/guarded_call.h"
#include "broker/api/access/guards.h"
#include "broker/api/repeats.h"
#include "kafka/messages/add_partitions_to_txn.h"
#include "kafka/messages/describe_transactions.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/list_transactions.h"

namespace barnabas::api {

using acl::Operation;
using acl::Resource;

void guard_init_producer_id(GuardedCall& call) {
  kafka::InitProducerIdRequest message;
  if (!call.decode(message)) return;
  Denial denial;
  if (message.transactional_id.has_value()) {
    denial = call.check(Resource::kTransactionalId, *message.transactional_id);
  } else if (!call.access().allows_any(Operation::kWrite, Resource::kTopic)) {
    denial = call.check(Resource::kCluster);
  }
  if (!denial) return call.pass();
  kafka::InitProducerIdResponse response;
  response.producer_epoch = -1;
  denial.write_to(response);
  call.refuse(response, denial);
}

// Adds all partitions or none.
void guard_add_partitions_to_txn(GuardedCall& call) {
  kafka::AddPartitionsToTxnRequest message;
  if (!call.decode(message)) return;
  kafka::AddPartitionsToTxnResponse response;
  if (call.version() >= 4) {
    const Denial denial = call.check(Resource::kCluster);
    denial.write_to(response);
    return denial ? call.refuse(response, denial) : call.pass();
  }
  const Denial of_id =
      call.check(Resource::kTransactionalId, message.v3_and_below_transactional_id);
  Denial first = of_id;
  for (const auto& topic : message.v3_and_below_topics) {
    const Denial denial = of_id ? of_id : call.check(Resource::kTopic, topic.name);
    if (!first) first = denial;
    auto& out = response.results_by_topic_v3_and_below.emplace_back();
    out.name = topic.name;
    for (const int32_t index : topic.partitions) {
      auto& partition = out.results_by_partition.emplace_back();
      partition.partition_index = index;
      partition.partition_error_code =
          denial ? denial.code : code(kafka::ErrorCode::kOperationNotAttempted);
    }
  }
  return first ? call.refuse(response, first) : call.pass();
}

void guard_describe_transactions(GuardedCall& call) {
  using Response = kafka::DescribeTransactionsResponse;
  kafka::DescribeTransactionsRequest message;
  if (!call.decode(message)) return;
  drop_repeats(message.transactional_ids);
  call.pass_allowed<Response>(
      message, message.transactional_ids,
      [&](std::string_view id) { return call.check(Resource::kTransactionalId, id); },
      [](std::string_view id, const Denial& denial, Response& response) {
        auto& out = response.transaction_states.emplace_back();
        out.transactional_id = id;
        denial.write_to(out);
      },
      [access = call.access()](Response& response) {
        for (auto& state : response.transaction_states) {
          std::erase_if(state.topics, [&](const auto& topic) {
            return !access.allows(Operation::kDescribe, Resource::kTopic, topic.topic);
          });
        }
      });
}

void guard_list_transactions(GuardedCall& call) {
  using Response = kafka::ListTransactionsResponse;
  call.edit_response<Response>(
      [access = call.access(),
       operation = call.needed(Resource::kTransactionalId)](Response& response) {
        std::erase_if(response.transaction_states, [&](const auto& state) {
          return !access.allows(operation, Resource::kTransactionalId, state.transactional_id);
        });
      });
  call.pass();
}

}  // namespace barnabas::api
