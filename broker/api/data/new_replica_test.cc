// Requests for a partition that the broker is about to lead (broker/api/replica_wait.h).

#include <gtest/gtest.h>

#include "broker/testing/batches.h"
#include "broker/testing/kafka_port.h"
#include "kafka/errors.h"
#include "kafka/messages/delete_records.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/produce.h"

namespace barnabas::api {
namespace {

using namespace testing_support;  // NOLINT: a test's own vocabulary
using kafka::ErrorCode;

class NewReplica : public testing::Test {
 protected:
  NewReplica() : client(port.connect()) {}

  void produce(int records, int16_t acks) {
    const Buffer batch = batch_of(records);
    kafka::ProduceRequest request;
    request.acks = acks;
    request.timeout_ms = 1000;
    request.topic_data.emplace_back().name = "board";
    request.topic_data[0].partition_data.emplace_back().records = batch;
    client->send(request_frame(request, 9, ++port.correlation));
  }
  void fetch(int32_t leader_epoch = -1) {
    kafka::FetchRequest request;
    request.topics.emplace_back().topic = "board";
    request.topics[0].partitions.emplace_back().current_leader_epoch = leader_epoch;
    client->send(request_frame(request, 10, ++port.correlation));
  }
  void list_offsets() {
    kafka::ListOffsetsRequest request;
    request.replica_id = -1;
    request.topics.emplace_back().name = "board";
    request.topics[0].partitions.emplace_back().timestamp = -1;
    client->send(request_frame(request, 6, ++port.correlation));
  }
  template <class Response>
  Answer<Response> next(int16_t version) {
    if (!port.until([&] { return !client->frames.empty(); }))
      throw std::runtime_error("no response");
    Buffer frame = std::move(client->frames.front());
    client->frames.pop_front();
    return parse_answer<Response>(std::move(frame), version);
  }
  // The base offset, or the negated error code.
  int64_t produced() {
    const auto answer = next<kafka::ProduceResponse>(9);
    const auto& out = answer.body.responses.at(0).partition_responses.at(0);
    return out.error_code == 0 ? out.base_offset : -out.error_code;
  }
  int16_t fetch_error() {
    return next<kafka::FetchResponse>(10).body.responses.at(0).partitions.at(0).error_code;
  }
  void expect_held() {
    port.simulation.run_for(std::chrono::milliseconds(100));
    EXPECT_TRUE(client->frames.empty());
    EXPECT_FALSE(client->is_closed);
  }

  // The image has the topic, but its replica stays closed until open().
  void create_unopened() {
    id = {port.add_topic("board"), PartitionIndex{0}};
    replica = port.partitions.replicas.extract(id).mapped();
    port.session.is_opening_replicas = true;
  }
  void open() {
    port.partitions.replicas[id] = replica;
    port.session.finish_opening_replicas();
  }
  void elect_self() {
    proto::PartitionChange change;
    change.set_leader(1);
    change.set_leader_epoch(2);
    port.change_partition(id, change);
  }

  KafkaPort port;
  std::unique_ptr<RawClient> client;
  metadata::TopicPartition id;
  std::shared_ptr<partition::Partition> replica;
};

TEST_F(NewReplica, BatchesWaitForTheImageAndTheReplicaAndKeepTheirOrder) {
  port.session.is_behind = true;
  produce(1, 0);
  produce(2, 1);
  expect_held();
  create_unopened();
  port.session.catch_up();
  expect_held();
  port.partitions.replicas[id] = replica;
  produce(4, 1);  // finds the replica open, but must not overtake
  expect_held();
  open();
  EXPECT_EQ(produced(), 1);
  EXPECT_EQ(produced(), 3);
  EXPECT_EQ(port.metrics.held_for_metadata.value(), 1);
  EXPECT_EQ(port.metrics.held_for_replica.value(), 1);
}

TEST_F(NewReplica, AHeldBatchIsAppendedAfterItsClientHasGone) {
  create_unopened();
  produce(3, 0);
  expect_held();
  client->close();
  port.simulation.run_for(std::chrono::milliseconds(100));
  open();
  EXPECT_TRUE(port.until([&] { return replica->view().log_end == Offset{3}; }));
}

TEST_F(NewReplica, ReadsAndTrimsWaitToo) {
  create_unopened();
  fetch();
  list_offsets();
  kafka::DeleteRecordsRequest trim;
  trim.topics.emplace_back().name = "board";
  trim.topics[0].partitions.emplace_back();
  client->send(request_frame(trim, 2, ++port.correlation));
  expect_held();
  open();
  EXPECT_EQ(fetch_error(), 0);
  EXPECT_EQ(next<kafka::ListOffsetsResponse>(6).body.topics.at(0).partitions.at(0).error_code, 0);
  EXPECT_EQ(next<kafka::DeleteRecordsResponse>(2).body.topics.at(0).partitions.at(0).error_code, 0);
}

TEST_F(NewReplica, AnInSyncFollowerLearnsThatItWasElected) {
  port.register_broker(2, 6, "127.0.0.2", 9092);
  id = {port.add_topic("board", 1, {2, 1}, 2), PartitionIndex{0}};
  port.session.is_behind = true;
  fetch(/*leader_epoch=*/2);
  produce(1, 1);
  expect_held();
  elect_self();
  port.session.catch_up();
  EXPECT_EQ(fetch_error(), 0);
  EXPECT_EQ(produced(), 0);
}

TEST_F(NewReplica, MetadataOfAnUnknownTopicWaitsForTheImage) {
  port.session.is_behind = true;
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.emplace().emplace_back().name = "board";
  client->send(request_frame(request, 9, ++port.correlation));
  expect_held();
  port.add_topic("board");
  port.session.catch_up();
  EXPECT_EQ(next<kafka::MetadataResponse>(9).body.topics.at(0).error_code, 0);
}

TEST_F(NewReplica, EachWaitHappensOnce) {
  produce(1, 1);
  EXPECT_EQ(produced(), -code(ErrorCode::kUnknownTopicOrPartition));
  create_unopened();
  produce(1, 1);
  expect_held();
  port.session.finish_opening_replicas();  // but this replica could not be created
  EXPECT_EQ(produced(), -code(ErrorCode::kNotLeaderOrFollower));
  EXPECT_EQ(port.metrics.held_for_metadata.value(), 1);
  EXPECT_EQ(port.metrics.held_for_replica.value(), 1);
}

}  // namespace
}  // namespace barnabas::api
