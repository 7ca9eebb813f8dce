#include "kafka/messages/produce.h"

#include <gtest/gtest.h>

#include "broker/testing/batches.h"
#include "broker/testing/kafka_port.h"
#include "kafka/errors.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::api {
namespace {

using namespace testing_support;  // NOLINT: a test's own vocabulary
using kafka::ErrorCode;
using kafka::ProduceRequest;
using kafka::ProduceResponse;

class Produce : public testing::Test {
 protected:
  Produce() : client(port.connect()) {}

  void add_topic(const std::string& name, const metadata::TopicSettings& settings) {
    port.partitions.find({port.add_topic(name), PartitionIndex{0}})->update_settings(settings);
  }
  static ProduceRequest request(std::string_view topic, const Buffer& records, int16_t acks = -1,
                                int32_t index = 0) {
    ProduceRequest out;
    out.acks = acks;
    out.timeout_ms = 1000;
    auto& at = out.topic_data.emplace_back();
    at.name = topic;
    auto& data = at.partition_data.emplace_back();
    data.index = index;
    data.records = records;
    return out;
  }
  static ProduceRequest by_id(const Uuid& topic, const Buffer& records, int32_t index = 0) {
    ProduceRequest out = request("", records, -1, index);
    out.topic_data[0].topic_id = topic;
    return out;
  }
  Answer<ProduceResponse> call(const ProduceRequest& message, int16_t version = 9) {
    return port.call<ProduceResponse>(*client, message, version);
  }
  // The first partition's answer.
  ErrorCode error(const ProduceRequest& message, int16_t version = 9) {
    last = call(message, version);
    return static_cast<ErrorCode>(last.body.responses.at(0).partition_responses.at(0).error_code);
  }
  std::string text() const {
    return std::string(
        last.body.responses[0].partition_responses[0].error_message.value_or("(none)"));
  }

  KafkaPort port;
  std::unique_ptr<RawClient> client;
  Answer<ProduceResponse> last;
};

TEST_F(Produce, AllServedVersionsAreAnswered) {
  port.add_topic("board");
  metadata::TopicSettings settings;
  settings.log_append_time = true;
  add_topic("stamped", settings);
  const int64_t before = port.broker.clock().wall().time_since_epoch().count();
  for (int16_t version = 3; version <= 11; ++version) {
    const auto answer = call(request("board", batch_of(2)), version);
    const auto& out = answer.body.responses.at(0).partition_responses.at(0);
    EXPECT_EQ(out.error_code, 0);
    EXPECT_EQ(out.base_offset, 2 * (version - 3));
    EXPECT_EQ(out.log_append_time_ms, -1);
    if (version >= 5) {
      EXPECT_EQ(out.log_start_offset, 0);
    }
    const auto stamped = call(request("stamped", batch_of(2)), version);
    EXPECT_GE(stamped.body.responses.at(0).partition_responses.at(0).log_append_time_ms, before);
  }
}

TEST_F(Produce, Version13NamesTopicsById) {
  port.add_topic("other");
  const Uuid board = port.add_topic("board");
  EXPECT_EQ(error(by_id(board, batch_of(2)), 13), ErrorCode::kNone);
  EXPECT_EQ(last.body.responses[0].topic_id, board);
  EXPECT_EQ(port.partitions.find({board, PartitionIndex{0}})->view().log_end, Offset{2});
  EXPECT_EQ(error(by_id(board, batch_of(1), 1), 13), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(error(by_id(Uuid(), batch_of(1)), 13), ErrorCode::kUnknownTopicId);
  EXPECT_EQ(error(by_id(port.add_topic("__transaction_state"), batch_of(1)), 13),
            ErrorCode::kInvalidTopicException);
}

TEST_F(Produce, TheIdOfADeletedTopicDoesNotReachItsSuccessor) {
  const Uuid deleted = port.add_topic("board");
  port.remove_topic(deleted);
  const Uuid successor = port.add_topic("board");
  EXPECT_EQ(error(by_id(deleted, idempotent_batch(1, 5, 0)), 13), ErrorCode::kUnknownTopicId);
  EXPECT_EQ(last.body.responses[0].topic_id, deleted);
  EXPECT_EQ(port.partitions.find({successor, PartitionIndex{0}})->view().log_end, Offset{0});
}

TEST_F(Produce, ABatchBehindOneWithAnUnknownTopicIdGetsTheSameRetriableError) {
  const Uuid id = KafkaPort().add_topic("board");  // every port draws the same ids
  const auto send = [&](int32_t sequence) {
    return error(by_id(id, idempotent_batch(1, 5, sequence)), 13);
  };
  EXPECT_EQ(send(0), ErrorCode::kUnknownTopicId);
  ASSERT_EQ(port.add_topic("board"), id);
  EXPECT_EQ(send(1), ErrorCode::kUnknownTopicId);
  for (int32_t sequence : {0, 1}) EXPECT_EQ(send(sequence), ErrorCode::kNone);
}

TEST_F(Produce, FromVersion8OnTheRecordsAreNamedForWhichABatchIsRefused) {
  metadata::TopicSettings settings;
  settings.compacted = true;
  add_topic("board", settings);
  kafka::BatchBuilder builder;
  builder.append(1'700'000'000'000, "k", "v");
  builder.append(1'700'000'000'000, std::nullopt, "v");
  const ProduceRequest message = request("board", Buffer::own(builder.finish()));
  EXPECT_EQ(error(message, 7), ErrorCode::kInvalidRecord);
  EXPECT_EQ(error(message, 8), ErrorCode::kInvalidRecord);
  const auto& refused = last.body.responses[0].partition_responses[0].record_errors;
  ASSERT_EQ(refused.size(), 1u);
  EXPECT_EQ(refused[0].batch_index, 1);
  EXPECT_EQ(refused[0].batch_index_error_message, "a compacted topic needs records with a key");
}

TEST_F(Produce, OneAnswerForAllPartitionsOfARequest) {
  port.add_topic("board", 3);
  port.add_topic("letters", 1);
  ProduceRequest message = request("board", batch_of(1));
  for (int32_t index : {1, 2, 7}) {
    auto& data = message.topic_data[0].partition_data.emplace_back();
    data.index = index;
    data.records = batch_of(1);
  }
  message.topic_data.push_back(request("letters", batch_of(5)).topic_data[0]);
  const auto answer = call(message);
  ASSERT_EQ(answer.body.responses.size(), 2u);
  EXPECT_EQ(answer.body.responses[0].name, "board");
  const auto& board = answer.body.responses[0].partition_responses;
  ASSERT_EQ(board.size(), 4u);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(board[static_cast<size_t>(i)].error_code, 0);
  EXPECT_EQ(board[3].error_code, 3);
  EXPECT_EQ(answer.body.responses[1].partition_responses[0].error_code, 0);
}

TEST_F(Produce, AcksMustBeOneOfThree) {
  port.add_topic("board");
  EXPECT_EQ(error(request("board", batch_of(1), 2)), ErrorCode::kInvalidRequiredAcks);
  EXPECT_EQ(text(), "acks is 2; it can be -1 (all), 0 or 1");
}

TEST_F(Produce, UnknownTopicsAndPartitionsAre3) {
  EXPECT_EQ(error(request("nowhere", batch_of(1))), ErrorCode::kUnknownTopicOrPartition);
}

TEST_F(Produce, ANonLeaderNamesTheLeader) {
  port.register_broker(2, 6, "10.0.0.2", 9094);
  port.add_topic("elsewhere", 1, {2}, 2);
  const auto answer = call(request("elsewhere", batch_of(1)), 10);
  const auto& out = answer.body.responses[0].partition_responses[0];
  EXPECT_EQ(out.error_code, 6);
  EXPECT_EQ(out.current_leader.leader_id, 2);
  EXPECT_EQ(out.current_leader.leader_epoch, 1);
  ASSERT_EQ(answer.body.node_endpoints.size(), 1u);
  EXPECT_EQ(answer.body.node_endpoints[0].host, "10.0.0.2");
  EXPECT_EQ(answer.body.node_endpoints[0].port, 9094);
  // Older versions have no place for it.
  EXPECT_EQ(error(request("elsewhere", batch_of(1)), 9), ErrorCode::kNotLeaderOrFollower);
}

TEST_F(Produce, InternalTopicsAreForTheClusterItself) {
  port.add_topic("__consumer_offsets");
  EXPECT_EQ(error(request("__consumer_offsets", batch_of(1))), ErrorCode::kInvalidTopicException);
}

TEST_F(Produce, ABatchOfATransactionNeedsATransactionalId) {
  port.add_topic("board");
  kafka::BatchOptions options;
  options.transactional = true;
  EXPECT_EQ(error(request("board", batch_of(1, "v", options))),
            ErrorCode::kTransactionalIdAuthorizationFailed);
  EXPECT_EQ(port.partitions.replicas.begin()->second->view().log_end, Offset{0});
}

TEST_F(Produce, ZstdNeedsVersion7) {
  port.add_topic("board");
  kafka::BatchOptions options;
  options.codec = kafka::Codec::kZstd;
  EXPECT_EQ(error(request("board", batch_of(9, std::string(100, 'x'), options)), 6),
            ErrorCode::kUnsupportedCompressionType);
  EXPECT_EQ(error(request("board", batch_of(9, std::string(100, 'x'), options)), 7),
            ErrorCode::kNone);
}

// A producer has several on the way; space may come back between two of them.
TEST_F(Produce, ABatchBehindOneThatANearlyFullDiskRefusedComesAfterIt) {
  port.add_topic("board");
  port.disk_state.full = true;
  EXPECT_EQ(error(request("board", idempotent_batch(1, 5, 0))), ErrorCode::kKafkaStorageError);
  port.disk_state.full = false;
  EXPECT_EQ(error(request("board", idempotent_batch(1, 5, 1))), ErrorCode::kKafkaStorageError);
  EXPECT_EQ(error(request("board", idempotent_batch(1, 5, 0))), ErrorCode::kNone);
  EXPECT_EQ(error(request("board", idempotent_batch(1, 5, 1))), ErrorCode::kNone);
}

// After a restart, the replica may open between two pipelined batches.
TEST_F(Produce, ABatchBehindOneThatFoundNoReplicaGetsTheSameRetriableError) {
  port.add_topic("board");
  const auto send = [&](int32_t sequence) {
    return error(request("board", idempotent_batch(1, 5, sequence)));
  };
  ASSERT_EQ(send(0), ErrorCode::kNone);
  const auto replicas = std::exchange(port.partitions.replicas, {});
  EXPECT_EQ(send(0), ErrorCode::kNotLeaderOrFollower);  // a retry of what the log has
  EXPECT_EQ(send(1), ErrorCode::kNotLeaderOrFollower);
  port.partitions.replicas = replicas;
  EXPECT_EQ(send(2), ErrorCode::kNotLeaderOrFollower);
  for (int32_t sequence : {0, 1, 2}) EXPECT_EQ(send(sequence), ErrorCode::kNone);
  EXPECT_EQ(replicas.begin()->second->view().log_end, Offset{3});
  EXPECT_EQ(send(9), ErrorCode::kOutOfOrderSequenceNumber);
}

TEST_F(Produce, ABatchBehindOneThatFoundNoTopicGetsTheSameRetriableError) {
  EXPECT_EQ(error(request("board", idempotent_batch(1, 5, 7))),
            ErrorCode::kUnknownTopicOrPartition);
  port.add_topic("board");
  EXPECT_EQ(error(request("board", idempotent_batch(1, 5, 8))),
            ErrorCode::kUnknownTopicOrPartition);
}

TEST_F(Produce, ADamagedBatchIsRefusedAndNothingIsAppended) {
  port.add_topic("board");
  const std::string good(batch_of(2).view());
  std::string flipped = good;
  flipped[flipped.size() - 3] ^= 1;
  EXPECT_EQ(error(request("board", Buffer::own(flipped))), ErrorCode::kCorruptMessage);
  for (size_t length : {size_t{1}, size_t{60}, size_t{61}, good.size() - 1}) {
    EXPECT_NE(error(request("board", Buffer::own(good.substr(0, length)))), ErrorCode::kNone)
        << length;
  }
  EXPECT_NE(error(request("board", Buffer())), ErrorCode::kNone);
  ProduceRequest without = request("board", Buffer());
  without.topic_data[0].partition_data[0].records.reset();
  EXPECT_NE(error(without), ErrorCode::kNone);
  EXPECT_EQ(port.partitions.replicas.begin()->second->view().log_end, Offset{0});
}

TEST_F(Produce, ABatchOverTheLimitIs10AndNamesSizeLimitAndWhereThatIsSet) {
  port.add_topic("board");
  const Buffer batch = batch_of(1, std::string(1'100'000, 'x'));
  EXPECT_EQ(error(request("board", batch)), ErrorCode::kMessageTooLarge);
  const std::string said = absl::StrCat("the record batch has ", batch.size(),
                                        " bytes; max.message.bytes allows 1048588 (");
  EXPECT_EQ(text(), said + "built in)");
  const auto set = [&](proto::ResourceType type, const std::string& name, const std::string& key) {
    proto::Decision decision;
    proto::Config& config = *decision.add_records()->mutable_config();
    config.set_type(type);
    config.set_name(name);
    config.set_key(key);
    config.set_value("1048588");
    port.session.commit(decision);
    EXPECT_EQ(error(request("board", batch)), ErrorCode::kMessageTooLarge);
  };
  set(proto::RESOURCE_BROKER, "", "message.max.bytes");
  EXPECT_EQ(text(), said + "set for all brokers as message.max.bytes)");
  set(proto::RESOURCE_BROKER, "1", "message.max.bytes");
  EXPECT_EQ(text(), said + "set for broker 1 as message.max.bytes)");
  set(proto::RESOURCE_TOPIC, "board", "max.message.bytes");
  EXPECT_EQ(text(), said + "set on the topic)");
}

TEST_F(Produce, ADuplicateIsAnsweredWithItsFirstOffset) {
  port.add_topic("board");
  EXPECT_EQ(error(request("board", idempotent_batch(2, 77, 0))), ErrorCode::kNone);
  EXPECT_EQ(error(request("board", idempotent_batch(2, 77, 2))), ErrorCode::kNone);
  EXPECT_EQ(error(request("board", idempotent_batch(2, 77, 0))), ErrorCode::kNone);
  EXPECT_EQ(last.body.responses[0].partition_responses[0].base_offset, 0);
  EXPECT_EQ(error(request("board", idempotent_batch(2, 77, 9))),
            ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(port.partitions.replicas.begin()->second->view().log_end, Offset{4});
}

TEST_F(Produce, WithAllAcksItWaitsForTheDisk) {
  port.add_topic("board");
  port.disk.hold_syncs(true);
  client->send(request_frame(request("board", batch_of(1), -1), 9, 1));
  port.simulation.run_for(std::chrono::milliseconds(300));
  EXPECT_TRUE(client->frames.empty());
  port.disk.hold_syncs(false);
  EXPECT_TRUE(port.until([&] { return client->frames.size() == 1; }));
}

TEST_F(Produce, WithAllAcksItTimesOutWhenAFollowerDoesNotFollow) {
  port.register_broker(2, 6, "127.0.0.1", 9094);
  port.add_topic("board", 1, {1, 2});
  EXPECT_EQ(error(request("board", batch_of(1), -1)), ErrorCode::kRequestTimedOut);
}

TEST_F(Produce, ANearlyFullDiskRefusesRetriablyAndResumesByItself) {
  port.add_topic("board");
  port.disk_state.full = true;
  port.disk_state.free_bytes = 1234;
  EXPECT_EQ(error(request("board", batch_of(1))), ErrorCode::kKafkaStorageError);
  EXPECT_TRUE(kafka::is_retriable(ErrorCode::kKafkaStorageError));
  EXPECT_NE(text().find("log.dirs.free.min.bytes"), std::string::npos);
  EXPECT_NE(text().find("1234"), std::string::npos);
  port.disk_state.full = false;
  EXPECT_EQ(error(request("board", batch_of(1))), ErrorCode::kNone);
}

}  // namespace
}  // namespace barnabas::api
