// TxnOffsetCommit (28): a transactional write to the group's partition of __consumer_offsets. As
// for Produce, the transaction coordinator first verifies the partition, or adds it (version 5).

#include "kafka/messages/txn_offset_commit.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/group_calls.h"
#include "broker/api/table.h"
#include "broker/api/transaction_verifier.h"
#include "common/topic_names.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;

class TxnCommitCall : public AsyncCall<TxnCommitCall> {
 public:
  using AsyncCall::AsyncCall;

  void run();

 private:
  static constexpr int16_t kAbortableVersion = 4;
  static constexpr int16_t kAddingVersion = 5;
  static constexpr int16_t kTopicIdVersion = 6;
  static constexpr Duration kVerificationTimeout = std::chrono::seconds(5);

  void take_guard();
  void verified(partition::TransactionGuard guard, const TransactionVerifier::Result& result);
  void commit(const partition::TransactionGuard& guard);
  void committed(const group::CommitOffsetsAnswer& answer);
  // Gives every offset of the command this error.
  void fail(ErrorCode error);
  void respond() { responder_.send(response_, first_error_of(response_.topics)); }

  kafka::TxnOffsetCommitRequest message_;
  kafka::TxnOffsetCommitResponse response_;
  group::CommitOffsetsCommand command_;
  std::vector<int16_t*> error_codes_;  // in the response, for each offset of the command
  bool retried_ = false;
};

// Maps a partition's errors to those that the clients of a group coordinator expect.
ErrorCode as_coordinator_error(ErrorCode error) {
  switch (error) {
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kKafkaStorageError:
      return ErrorCode::kNotCoordinator;
    case ErrorCode::kNotEnoughReplicas:
      return ErrorCode::kCoordinatorNotAvailable;
    case ErrorCode::kConcurrentTransactions:
      return ErrorCode::kCoordinatorLoadInProgress;
    default:
      return error;
  }
}

void TxnCommitCall::run() {
  if (!decode(request_, message_, responder_)) return;
  const bool by_id = request_.version >= kTopicIdVersion;
  command_ = commit_command(services_, request_, message_, by_id, response_, error_codes_);
  command_.is_v9_or_later = by_id;
  if (error_codes_.empty()) return respond();
  if (message_.producer_id < 0 || message_.producer_epoch < 0) {
    return fail(ErrorCode::kInvalidProducerIdMapping);
  }
  take_guard();
}

void TxnCommitCall::take_guard() {
  const coordinator::Place place = services_.groups.locate(message_.group_id);
  if (place.error != ErrorCode::kNone) return fail(place.error);
  if (place.leader != services_.options.self) return fail(ErrorCode::kNotCoordinator);
  const auto replica = services_.partitions.find(place.partition);
  if (replica == nullptr) return fail(ErrorCode::kCoordinatorLoadInProgress);
  partition::TransactionGuard guard = replica->guard_transaction(
      ProducerId{message_.producer_id}, ProducerEpoch{message_.producer_epoch});
  if (guard.error != ErrorCode::kNone) return fail(as_coordinator_error(guard.error));
  guard.version_2 = request_.version >= kAddingVersion;
  guard.check_sequence = false;
  if (!guard.needs_verification) return commit(guard);
  if (services_.verifier == nullptr) return fail(ErrorCode::kCoordinatorNotAvailable);
  Executor& loop = *request_.connection->loop;
  services_.verifier->verify(
      {.transactional_id = std::string(message_.transactional_id),
       .producer = guard.producer,
       .epoch = guard.epoch,
       .add = guard.version_2,
       .partitions = {{std::string(kOffsetsTopic), place.partition.index.value(),
                       place.partition.topic}},
       .deadline = loop.now() + kVerificationTimeout},
      loop, [self = shared_from_this(), guard](const TransactionVerifier::Result& result) {
        self->verified(guard, result);
      });
}

void TxnCommitCall::verified(partition::TransactionGuard guard,
                             const TransactionVerifier::Result& result) {
  const ErrorCode error = result.errors.at(0);
  if (error == ErrorCode::kNone) {
    guard.stamp = result.stamp;
    return commit(guard);
  }
  // The client retries this error at the same group coordinator.
  if (kafka::is_retriable(error)) return fail(ErrorCode::kCoordinatorLoadInProgress);
  if (error == ErrorCode::kProducerFenced) return fail(ErrorCode::kInvalidProducerEpoch);
  const bool unknown_to_client =
      error == ErrorCode::kClusterAuthorizationFailed ||
      (error == ErrorCode::kTransactionAbortable && request_.version < kAbortableVersion);
  fail(unknown_to_client ? ErrorCode::kInvalidTxnState : error);
}

void TxnCommitCall::commit(const partition::TransactionGuard& guard) {
  command_.transaction = guard;
  services_.groups.call(command_, *request_.connection->loop,
                        std::bind_front(&TxnCommitCall::committed, shared_from_this()));
}

void TxnCommitCall::committed(const group::CommitOffsetsAnswer& answer) {
  size_t next = 0;
  for (const group::TopicErrors& topic : answer.topics) {
    for (const group::PartitionError& partition : topic.partitions) {
      // In version 2, the previous transaction's marker often arrives after the guard was taken.
      if (partition.error == ErrorCode::kConcurrentTransactions &&
          request_.version >= kAddingVersion && !std::exchange(retried_, true)) {
        return take_guard();
      }
      *error_codes_.at(next++) = code(as_coordinator_error(partition.error));
    }
  }
  respond();
}

void TxnCommitCall::fail(ErrorCode error) {
  for (int16_t* error_code : error_codes_) *error_code = code(error);
  respond();
}

}  // namespace

void handle_txn_offset_commit(Services& services, Request request, Responder responder) {
  std::make_shared<TxnCommitCall>(services, std::move(request), std::move(responder))->run();
}

}  // namespace barnabas::api
