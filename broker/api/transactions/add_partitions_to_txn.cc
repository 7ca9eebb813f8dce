// AddPartitionsToTxn (24). Clients send versions 0 to 3, for one transaction. Partition leaders
// send version 4 and later, for many, to verify partitions or to add them for a client (KIP-890).

#include "kafka/messages/add_partitions_to_txn.h"

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/table.h"
#include "broker/transaction/service/service.h"
#include "common/topic_names.h"
#include "kafka/extensions/transaction_order.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;

class AddPartitionsCall : public AsyncCall<AddPartitionsCall> {
 public:
  using AsyncCall::AsyncCall;

  void run();

 private:
  using Mode = transaction::AddCommand::Mode;
  using Topics = std::vector<kafka::AddPartitionsToTxnRequest::AddPartitionsToTxnTopic>;
  using Results = std::vector<kafka::AddPartitionsToTxnResponse::AddPartitionsToTxnTopicResult>;

  static constexpr int16_t kProducerFencedVersion = 2;
  static constexpr int16_t kFirstBrokerVersion = 4;

  // `tags` receives the TransactionStamp, and may be null.
  void add(transaction::AddCommand command, const Topics& topics, Results& results,
           kafka::UnknownTags* tags);
  void added(const TransactionVerifier::Result& result, Results& results, kafka::UnknownTags* tags);
  void count_down();

  kafka::AddPartitionsToTxnResponse response_;
  std::deque<std::string> tag_bytes_;
  ErrorCode first_error_ = ErrorCode::kNone;
  size_t pending_ = 1;  // one for run() itself
};

void AddPartitionsCall::run() {
  kafka::AddPartitionsToTxnRequest message;
  if (!decode(request_, message, responder_)) return;
  if (request_.version < kFirstBrokerVersion) {
    add({std::string(message.v3_and_below_transactional_id),
         {message.v3_and_below_producer_id, message.v3_and_below_producer_epoch},
         Mode::kFromClient,
         {}},
        message.v3_and_below_topics, response_.results_by_topic_v3_and_below, nullptr);
  }
  response_.results_by_transaction.reserve(message.transactions.size());
  for (const auto& one : message.transactions) {
    auto& out = response_.results_by_transaction.emplace_back();
    out.transactional_id = one.transactional_id;
    add({std::string(one.transactional_id),
         {one.producer_id, one.producer_epoch},
         one.verify_only ? Mode::kVerify : Mode::kFromLeader,
         {}},
        one.topics, out.topic_results, &out.unknown_tags);
  }
  count_down();
}

void AddPartitionsCall::add(transaction::AddCommand command, const Topics& topics, Results& results,
                            kafka::UnknownTags* tags) {
  ++pending_;
  std::vector<transaction::PartitionRef> partitions;
  // A client adds __consumer_offsets with AddOffsetsToTxn, which checks its access to the group.
  std::vector<ErrorCode> if_internal;
  bool internal = false;
  for (const auto& topic : topics) {
    const bool refused = command.mode == Mode::kFromClient && is_internal_topic(topic.name);
    internal |= refused;
    auto& out = results.emplace_back();
    out.name = topic.name;
    const Uuid id =
        command.mode == Mode::kFromClient ? Uuid() : kafka::read_topic_id(topic.unknown_tags);
    for (const int32_t index : topic.partitions) {
      out.results_by_partition.emplace_back().partition_index = index;
      partitions.push_back({topic.name, index, id});
      if_internal.push_back(refused ? ErrorCode::kTopicAuthorizationFailed
                                    : ErrorCode::kOperationNotAttempted);
    }
  }
  if (internal) return added({std::move(if_internal)}, results, tags);
  transaction::add_partitions(
      services_, std::move(command), partitions, *request_.connection->loop,
      [self = shared_from_this(), &results, tags](const TransactionVerifier::Result& result) {
        self->added(result, results, tags);
      });
}

void AddPartitionsCall::added(const TransactionVerifier::Result& result, Results& results,
                              kafka::UnknownTags* tags) {
  size_t next = 0;
  for (auto& topic : results) {
    for (auto& partition : topic.results_by_partition) {
      const ErrorCode error = transaction::for_client(result.errors.at(next++),
                                                      request_.version >= kProducerFencedVersion);
      partition.partition_error_code = code(error);
      if (first_error_ == ErrorCode::kNone) first_error_ = error;
    }
  }
  if (tags != nullptr) kafka::add_stamp(*tags, result.stamp, tag_bytes_);
  count_down();
}

void AddPartitionsCall::count_down() {
  if (--pending_ == 0) responder_.send(response_, code(first_error_));
}

}  // namespace

void handle_add_partitions_to_txn(Services& services, Request request, Responder responder) {
  std::make_shared<AddPartitionsCall>(services, std::move(request), std::move(responder))->run();
}

}  // namespace barnabas::api
