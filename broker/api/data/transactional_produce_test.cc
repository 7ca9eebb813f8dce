// Produce with a transactional id, WriteTxnMarkers, DescribeProducers and read_committed, on the
// wire. The test is the coordinator.

#include <gtest/gtest.h>

#include <deque>

#include "broker/api/transaction_verifier.h"
#include "broker/testing/admin_port.h"
#include "broker/testing/batches.h"
#include "common/sim/probes.h"
#include "kafka/messages/describe_producers.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/produce.h"
#include "kafka/messages/write_txn_markers.h"

namespace barnabas::api {
namespace {

using namespace testing_support;  // NOLINT: a test's own vocabulary
using kafka::ErrorCode;

class TransactionalProduce : public AdminPort, TransactionVerifier {
 protected:
  TransactionalProduce() {
    port.services.verifier = this;
    id = port.add_topic("board");
  }

  void verify(Query query, Executor& /*loop*/, Done done) override {
    asked.emplace_back(std::move(query), std::move(done));
  }
  void respond(size_t query, ErrorCode error) {
    asked.at(query).second({.errors = {error}});
    port.simulation.run_for(std::chrono::milliseconds(5));
  }

  void send_batch(int32_t sequence, int16_t version = 11) {
    kafka::ProduceRequest request;
    request.transactional_id = "t";
    request.acks = -1;
    request.timeout_ms = 1000;
    auto& topic = request.topic_data.emplace_back();
    topic.name = "board";
    topic.partition_data.emplace_back().records = batch_of(1, "v",
                                                           {.transactional = true,
                                                            .producer_id = ProducerId{7},
                                                            .producer_epoch = ProducerEpoch{0},
                                                            .base_sequence = sequence});
    send(request, version);
  }
  ErrorCode produced(int16_t version = 11) {
    const auto got = answer<kafka::ProduceResponse>(version);
    return static_cast<ErrorCode>(got.body.responses.at(0).partition_responses.at(0).error_code);
  }
  ErrorCode end_transaction(bool commit, int64_t producer = 7) {
    kafka::WriteTxnMarkersRequest request;
    auto& marker = request.markers.emplace_back();
    marker.producer_id = producer;
    marker.transaction_result = commit;
    marker.topics.emplace_back().name = "board";
    marker.topics[0].partition_indexes = {0};
    const auto got = port.call<kafka::WriteTxnMarkersResponse>(*port.connect(), request, 1);
    return static_cast<ErrorCode>(got.body.markers.at(0).topics.at(0).partitions.at(0).error_code);
  }
  Offset log_end() { return port.partitions.find({id, PartitionIndex{0}})->view().log_end; }

  Uuid id;
  std::deque<std::pair<Query, Done>> asked;
};

TEST_F(TransactionalProduce, OnlyTheFirstBatchIsVerifiedAndRequestsKeepTheirOrder) {
  send_batch(0);
  send_batch(1);
  ASSERT_EQ(asked.size(), 2U);
  EXPECT_FALSE(asked[0].first.add);
  EXPECT_EQ(asked[0].first.transactional_id, "t");
  respond(1, ErrorCode::kNone);
  EXPECT_EQ(log_end(), Offset{0});
  respond(0, ErrorCode::kNone);
  EXPECT_EQ(produced(), ErrorCode::kNone);
  EXPECT_EQ(produced(), ErrorCode::kNone);
  send_batch(2);
  EXPECT_EQ(produced(), ErrorCode::kNone);
  EXPECT_EQ(asked.size(), 2U);
  EXPECT_GT(reached_branches()["transactions: a produce waited behind a verification"], 0U);
}

TEST_F(TransactionalProduce, ABatchDoesNotOvertakeOneThatMustBeRetried) {
  port.simulation.run_for(std::chrono::seconds(5));
  send_batch(4);
  send_batch(5);
  respond(0, ErrorCode::kCoordinatorLoadInProgress);
  respond(1, ErrorCode::kNone);
  EXPECT_EQ(produced(), ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(produced(), ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(log_end(), Offset{0});
}

TEST_F(TransactionalProduce, CoordinatorErrorsAreTranslatedForEachVersion) {
  const struct {
    int16_t version;
    ErrorCode said, told;
  } cases[] = {
      {10, ErrorCode::kTransactionAbortable, ErrorCode::kInvalidTxnState},
      {11, ErrorCode::kTransactionAbortable, ErrorCode::kTransactionAbortable},
      {11, ErrorCode::kProducerFenced, ErrorCode::kInvalidProducerEpoch},
      {11, ErrorCode::kConcurrentTransactions, ErrorCode::kNotEnoughReplicas},
      {12, ErrorCode::kConcurrentTransactions, ErrorCode::kConcurrentTransactions},
      {12, ErrorCode::kNotCoordinator, ErrorCode::kNotEnoughReplicas},
      {12, ErrorCode::kInvalidProducerIdMapping, ErrorCode::kInvalidProducerIdMapping},
  };
  for (const auto& one : cases) {
    send_batch(0, one.version);
    EXPECT_EQ(asked.back().first.add, one.version == 12);
    respond(asked.size() - 1, one.said);
    EXPECT_EQ(produced(one.version), one.told);
  }
  EXPECT_EQ(log_end(), Offset{0});
}

TEST_F(TransactionalProduce, AnAbortDuringVerificationLeavesNoOpenTransaction) {
  send_batch(0);
  ASSERT_EQ(end_transaction(false), ErrorCode::kNone);
  respond(0, ErrorCode::kNone);
  EXPECT_EQ(produced(), ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(log_end(), Offset{1});
  EXPECT_EQ(end_transaction(false, -1), ErrorCode::kInvalidRequest);
}

TEST_F(TransactionalProduce, InVersion2AMarkerDuringVerificationCostsTheClientNoRetry) {
  send_batch(0, 12);
  ASSERT_EQ(end_transaction(true), ErrorCode::kNone);
  respond(0, ErrorCode::kNone);
  EXPECT_EQ(log_end(), Offset{1});
  respond(1, ErrorCode::kNone);
  EXPECT_EQ(produced(12), ErrorCode::kNone);
  EXPECT_EQ(log_end(), Offset{2});
}

TEST_F(TransactionalProduce, AParkedFetchOfASessionWakesAtTheMarkerAndNamesTheAbort) {
  send_batch(0);
  respond(0, ErrorCode::kNone);
  ASSERT_EQ(produced(), ErrorCode::kNone);

  kafka::DescribeProducersRequest describe;
  describe.topics.emplace_back().name = "board";
  describe.topics[0].partition_indexes = {0, 1};
  const auto described = call<kafka::DescribeProducersResponse>(describe, 0);
  const auto& partitions = described.body.topics.at(0).partitions;
  EXPECT_EQ(partitions.at(0).active_producers.at(0).producer_id, 7);
  EXPECT_EQ(partitions.at(0).active_producers.at(0).current_txn_start_offset, 0);
  EXPECT_EQ(partitions.at(1).error_code, static_cast<int16_t>(ErrorCode::kUnknownTopicOrPartition));

  kafka::FetchRequest fetch;
  fetch.isolation_level = 1;
  fetch.session_epoch = 0;
  fetch.topics.emplace_back().topic_id = id;
  fetch.topics[0].partitions.emplace_back().partition_max_bytes = 1 << 20;
  const auto blocked = call<kafka::FetchResponse>(fetch, 16);
  EXPECT_EQ(blocked.body.responses.at(0).partitions.at(0).high_watermark, 1);
  EXPECT_EQ(blocked.body.responses.at(0).partitions.at(0).last_stable_offset, 0);
  fetch.session_id = blocked.body.session_id;
  fetch.session_epoch = 1;
  fetch.topics.clear();
  fetch.min_bytes = 1;
  fetch.max_wait_ms = 60'000;
  send(fetch, 16);
  ASSERT_TRUE(client->frames.empty());
  ASSERT_EQ(end_transaction(false), ErrorCode::kNone);
  const auto woken = answer<kafka::FetchResponse>(16);
  const auto& data = woken.body.responses.at(0).partitions.at(0);
  EXPECT_EQ(data.last_stable_offset, 2);
  ASSERT_EQ(data.aborted_transactions->size(), 1U);
  EXPECT_EQ(data.aborted_transactions->at(0).producer_id, 7);
  EXPECT_EQ(data.aborted_transactions->at(0).first_offset, 0);
}

}  // namespace
}  // namespace barnabas::api
