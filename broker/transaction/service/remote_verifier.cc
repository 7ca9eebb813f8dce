#include "broker/transaction/service/remote_verifier.h"

#include <utility>
#include <vector>

#include "broker/transaction/service/peer_channel.h"
#include "kafka/extensions/transaction_order.h"
#include "kafka/messages/add_partitions_to_txn.h"

namespace barnabas::transaction {

class VerifyCall {
 public:
  using Request = kafka::AddPartitionsToTxnRequest;
  using Response = kafka::AddPartitionsToTxnResponse;
  static constexpr int16_t kVersion = 5;

  VerifyCall(api::TransactionVerifier::Query query, api::TransactionVerifier::Done done)
      : query_(std::move(query)), done_(std::move(done)) {}

  size_t partitions() const { return query_.partitions.size(); }

  void add_to(Request& request) const {
    auto& transaction = request.transactions.emplace_back();
    transaction.transactional_id = query_.transactional_id;
    transaction.producer_id = query_.producer.value();
    transaction.producer_epoch = query_.epoch.value();
    transaction.verify_only = !query_.add;
    Uuid topic_id;
    for (const auto& partition : query_.partitions) {
      if (transaction.topics.empty() || transaction.topics.back().name != partition.topic ||
          topic_id != partition.topic_id) {
        transaction.topics.emplace_back().name = partition.topic;
        kafka::add_topic_id(transaction.topics.back().unknown_tags, partition.topic_id);
        topic_id = partition.topic_id;
      }
      transaction.topics.back().partitions.push_back(partition.index);
    }
  }

  // The response has the order of the request.
  void finish(const Response& response, size_t position) {
    if (response.error_code != 0) return fail(static_cast<kafka::ErrorCode>(response.error_code));
    if (position >= response.results_by_transaction.size()) return fail();
    const auto& transaction = response.results_by_transaction[position];
    api::TransactionVerifier::Result result{{}, kafka::read_stamp(transaction.unknown_tags)};
    for (const auto& topic : transaction.topic_results) {
      for (const auto& partition : topic.results_by_partition) {
        result.errors.push_back(static_cast<kafka::ErrorCode>(partition.partition_error_code));
      }
    }
    if (result.errors.size() != partitions()) return fail();
    done_(std::move(result));
  }

  void fail(kafka::ErrorCode error = kafka::ErrorCode::kCoordinatorNotAvailable) {
    done_({std::vector(partitions(), error)});
  }

 private:
  api::TransactionVerifier::Query query_;
  api::TransactionVerifier::Done done_;
};

RemoteVerifier::RemoteVerifier(PeerContext peers, Executor& loop, std::unique_ptr<Random> random)
    : verifications_(
          std::make_shared<PeerChannel<VerifyCall>>(peers, loop, random->fork("verifications"))),
      additions_(
          std::make_shared<PeerChannel<VerifyCall>>(std::move(peers), loop, std::move(random))) {}

void RemoteVerifier::verify(BrokerId coordinator, api::TransactionVerifier::Query query,
                            api::TransactionVerifier::Done done) {
  PeerChannel<VerifyCall>& channel = query.add ? *additions_ : *verifications_;
  channel.send(coordinator, VerifyCall(std::move(query), std::move(done)));
}

void RemoteVerifier::stop() {
  verifications_->stop();
  additions_->stop();
}

}  // namespace barnabas::transaction
