#include "tests/simulation/transactions/transactional_client.h"

#include <absl/strings/str_cat.h>

#include "kafka/messages/add_offsets_to_txn.h"
#include "kafka/messages/add_partitions_to_txn.h"
#include "kafka/messages/end_txn.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/offset_fetch.h"
#include "kafka/messages/txn_offset_commit.h"
#include "kafka/records/builder.h"

namespace barnabas::simulation {
namespace {

using kafka::ErrorCode;

constexpr Duration kRetryPause = std::chrono::milliseconds(20);
constexpr Duration kRequestLimit = std::chrono::milliseconds(1500);
constexpr int32_t kAppendTimeoutMs = 1000;
// The batch before it may still be on its way, or may never get in.
constexpr int kOutOfOrderAttempts = 10;
constexpr auto kRetry = static_cast<int16_t>(ErrorCode::kNetworkException);

}  // namespace

void TransactionalClient::after(Duration delay, std::function<void()> task) {
  client_->loop().after(delay, [session = std::weak_ptr(session_), task = std::move(task)] {
    if (!session.expired()) task();
  });
}

TransactionalClient::Locate TransactionalClient::coordinator(KeyType type) {
  return [this, type](std::function<void(BrokerId)> found) {
    if (coordinators_.contains(type)) return found(coordinators_.at(type));
    kafka::FindCoordinatorRequest request;
    request.key = type == KeyType::kGroup ? std::string_view(kGroup) : options_.id;
    request.key_type = static_cast<int8_t>(type);
    client_->ask<kafka::FindCoordinatorResponse>(
        kNoBroker, request, kRequestLimit,
        [this, type, found = std::move(found), session = std::weak_ptr(session_)](
            absl::StatusOr<const kafka::FindCoordinatorResponse*> response) {
          if (session.expired()) return;
          if (!response.ok() || (*response)->error_code != 0) return found(kNoBroker);
          const BrokerId broker{(*response)->node_id};
          client_->knows(
              broker, {std::string((*response)->host), static_cast<uint16_t>((*response)->port)});
          found(coordinators_[type] = broker);
        },
        /*version=*/3);
  };
}

template <class Response, class Request>
void TransactionalClient::call(Locate locate, Request request, int16_t version,
                               std::function<int16_t(const Response&)> read, Done done) {
  const auto retry = [=, this](const std::string& why, bool moved) {
    trouble_ = absl::StrCat("API ", Request::kApiKey, ": ", why);
    if (moved) {
      coordinators_.clear();
      client_->ask_another();
      client_->refresh();
    }
    after(kRetryPause, [=, this] { call<Response>(locate, request, version, read, done); });
  };
  locate([=, this](BrokerId broker) {
    if (broker == kNoBroker) return retry("no broker to ask", /*moved=*/true);
    client_->ask<Response>(
        broker, request, kRequestLimit,
        [=, this, session = std::weak_ptr(session_)](absl::StatusOr<const Response*> response) {
          if (session.expired()) return;
          if (!response.ok()) {
            lost_a_request_ = true;
            return retry(response.status().ToString(), /*moved=*/true);
          }
          const auto error = static_cast<ErrorCode>(read(**response));
          if (!kafka::is_retriable(error)) return done(error);
          retry(std::string(kafka::error_name(error)),
                error != ErrorCode::kConcurrentTransactions &&
                    error != ErrorCode::kUnstableOffsetCommit);
        },
        version);
  });
}

template <class Request>
Request TransactionalClient::request_of_producer() const {
  Request request;
  request.transactional_id = options_.id;
  request.producer_id = producer_;
  request.producer_epoch = epoch_;
  return request;
}

void TransactionalClient::init(Done done) {
  session_ = std::make_shared<char>();
  lost_a_request_ = false;
  sequences_.clear();
  kafka::InitProducerIdRequest request;
  request.transactional_id = options_.id;
  request.transaction_timeout_ms = static_cast<int32_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(options_.timeout).count());
  call<kafka::InitProducerIdResponse>(
      coordinator(KeyType::kTransaction), request, 5,
      [this](const auto& response) {
        producer_ = response.producer_id;
        epoch_ = response.producer_epoch;
        return response.error_code;
      },
      std::move(done));
}

void TransactionalClient::add_partitions(const std::vector<TransactionalWrite>& writes, Done done) {
  if (options_.version_2) return done(ErrorCode::kNone);
  std::map<std::string_view, std::set<int32_t>> partitions;
  for (const TransactionalWrite& write : writes) {
    partitions[*topics_.insert(write.topic).first].insert(write.partition);
  }
  kafka::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = options_.id;
  request.v3_and_below_producer_id = producer_;
  request.v3_and_below_producer_epoch = epoch_;
  for (const auto& [name, indexes] : partitions) {
    auto& topic = request.v3_and_below_topics.emplace_back();
    topic.name = name;
    topic.partitions.assign(indexes.begin(), indexes.end());
  }
  call<kafka::AddPartitionsToTxnResponse>(
      coordinator(KeyType::kTransaction), request, 3,
      [](const auto& response) {
        for (const auto& topic : response.results_by_topic_v3_and_below) {
          for (const auto& result : topic.results_by_partition) {
            const auto error = static_cast<ErrorCode>(result.partition_error_code);
            if (error != ErrorCode::kNone && error != ErrorCode::kOperationNotAttempted) {
              return result.partition_error_code;
            }
          }
        }
        return int16_t{0};
      },
      std::move(done));
}

void TransactionalClient::produce(const TransactionalWrite& write, Done done) {
  kafka::BatchBuilder builder({.transactional = true,
                               .producer_id = ProducerId{producer_},
                               .producer_epoch = ProducerEpoch{epoch_},
                               .base_sequence = sequences_[{write.topic, write.partition}]++});
  builder.append(client_->loop().clock().wall().time_since_epoch().count(), write.key, write.value);
  if (client_->topic(write.topic) == nullptr) client_->follow(write.topic);
  produce_batch(write, Buffer::own(builder.finish()), 1, std::move(done));
}

void TransactionalClient::produce_batch(const TransactionalWrite& write, const Buffer& batch,
                                        int attempt, Done done) {
  kafka::ProduceRequest request;
  request.transactional_id = options_.id;
  request.acks = -1;
  request.timeout_ms = kAppendTimeoutMs;
  auto& topic = request.topic_data.emplace_back();
  topic.name = *topics_.insert(write.topic).first;
  topic.partition_data.emplace_back().index = write.partition;
  topic.partition_data[0].records = batch;
  call<kafka::ProduceResponse>(
      [this, write](const std::function<void(BrokerId)>& found) {
        const auto leader = client_->leader(write.topic, write.partition);
        found(leader.has_value() ? leader->leader : kNoBroker);
      },
      request, options_.version_2 ? 12 : 11,
      [](const auto& response) {
        return response.responses.at(0).partition_responses.at(0).error_code;
      },
      [=, this](ErrorCode error) {
        if (error != ErrorCode::kOutOfOrderSequenceNumber || attempt == kOutOfOrderAttempts) {
          return done(error);
        }
        after(kRetryPause, [=, this] { produce_batch(write, batch, attempt + 1, done); });
      });
}

void TransactionalClient::commit_offset(Offset offset, Done done) {
  auto commit = request_of_producer<kafka::TxnOffsetCommitRequest>();
  commit.group_id = kGroup;
  commit.topics.emplace_back().name = kInputTopic;
  commit.topics[0].partitions.emplace_back().committed_offset = offset.value();
  const auto send = [this, commit, done = std::move(done)](ErrorCode added) {
    if (added != ErrorCode::kNone) return done(added);
    call<kafka::TxnOffsetCommitResponse>(
        coordinator(KeyType::kGroup), commit, options_.version_2 ? 5 : 4,
        [](const auto& response) { return response.topics.at(0).partitions.at(0).error_code; },
        done);
  };
  if (options_.version_2) return send(ErrorCode::kNone);
  auto add = request_of_producer<kafka::AddOffsetsToTxnRequest>();
  add.group_id = kGroup;
  call<kafka::AddOffsetsToTxnResponse>(
      coordinator(KeyType::kTransaction), add, 4,
      [](const auto& response) { return response.error_code; }, send);
}

void TransactionalClient::end(bool commit, Done done) {
  auto request = request_of_producer<kafka::EndTxnRequest>();
  request.committed = commit;
  call<kafka::EndTxnResponse>(
      coordinator(KeyType::kTransaction), request, options_.version_2 ? 5 : 4,
      [this](const auto& response) {
        if (response.error_code == 0 && options_.version_2) {
          producer_ = response.producer_id;
          epoch_ = response.producer_epoch;
          sequences_.clear();
        }
        return response.error_code;
      },
      std::move(done));
}

void TransactionalClient::fetch_offset(std::function<void(Offset)> done) {
  kafka::OffsetFetchRequest request;
  request.group_id = kGroup;
  request.require_stable = true;
  auto& topic = request.topics.emplace().emplace_back();
  topic.name = kInputTopic;
  topic.partition_indexes = {0};
  const auto offset = std::make_shared<Offset>();
  call<kafka::OffsetFetchResponse>(
      [this](const std::function<void(BrokerId)>& found) {
        coordinator(KeyType::kGroup)([this, found](BrokerId broker) {
          found(broker == kNoBroker || options_.is_deposed(broker) ? kNoBroker : broker);
        });
      },
      request, 7,
      [offset](const auto& response) {
        if (response.error_code != 0 || response.topics.empty()) return kRetry;
        const auto& partition = response.topics[0].partitions.at(0);
        *offset = Offset{std::max<int64_t>(partition.committed_offset, 0)};
        return partition.error_code == 0 ? int16_t{0} : kRetry;
      },
      [offset, done = std::move(done)](ErrorCode) { done(*offset); });
}

}  // namespace barnabas::simulation
