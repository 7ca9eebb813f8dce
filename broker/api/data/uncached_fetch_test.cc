// A fetch of records that are not in memory waits on a reader thread, not on its network thread.

#include <gtest/gtest.h>

#include "broker/api/reader_pool.h"
#include "broker/testing/batches.h"
#include "broker/testing/kafka_port.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/list_offsets.h"
#include "storage/testing/disk_thread.h"

namespace barnabas::api {
namespace {

class UncachedFetch : public testing::Test {
 protected:
  static constexpr int32_t kPartitions = 3;
  static constexpr int kBatches = 200;  // enough for several index entries
  static constexpr Duration kRead = std::chrono::milliseconds(30);

  UncachedFetch() {
    port_.services.readers = &readers_;
    const Uuid id = port_.add_topic("cold", kPartitions);
    auto& topic = request_.topics.emplace_back();
    topic.topic = "cold";
    request_.max_bytes = 1 << 20;
    request_.min_bytes = 1;
    for (int32_t index = 0; index < kPartitions; ++index) {
      const auto replica = port_.partitions.find({id, PartitionIndex{index}});
      for (int i = 0; i < kBatches; ++i) {
        replica->produce(batch_, 1, Instant::max(), port_.broker, [](partition::ProduceResult) {});
      }
      port_.simulation.run_for(kRead);
      // An idle partition drops its cached tail.
      for (int i = 0; i < 2; ++i) replica->tick();
      auto& asked = topic.partitions.emplace_back();
      asked.partition = index;
      asked.partition_max_bytes = 1 << 20;
    }
    port_.disk.set_call_latency(kRead);
  }

  const Buffer batch_ = testing_support::batch_of(5);
  testing_support::KafkaPort port_;
  storage::DiskThread thread_{port_.broker, port_.disk};
  ReaderPool readers_{{&thread_}};
  kafka::FetchRequest request_;
  std::unique_ptr<testing_support::RawClient> client_ = port_.connect();
};

TEST_F(UncachedFetch, OnlyTheReaderWaitsAndTheResponseIsCompleteAfterItsDeadline) {
  const auto response =
      port_.call<kafka::FetchResponse>(*client_, request_, 12, std::chrono::seconds(5));
  ASSERT_EQ(response.body.responses.at(0).partitions.size(), size_t{kPartitions});
  for (const auto& partition : response.body.responses[0].partitions) {
    EXPECT_EQ(partition.records->size(), kBatches * batch_.size());
  }
  EXPECT_GE(thread_.waited(), kPartitions * kRead);
  EXPECT_EQ(port_.disk.waited(), thread_.waited());
}

TEST_F(UncachedFetch, OnlyTheReaderWaitsForASeek) {
  for (auto& asked : request_.topics[0].partitions) asked.fetch_offset = kBatches * 5 - 1;
  const auto response =
      port_.call<kafka::FetchResponse>(*client_, request_, 12, std::chrono::seconds(5));
  EXPECT_EQ(response.body.responses.at(0).partitions.at(0).records->size(), batch_.size());
  EXPECT_EQ(port_.disk.waited(), thread_.waited());
}

TEST_F(UncachedFetch, OnlyTheReaderWaitsForALookupByTimestamp) {
  kafka::ListOffsetsRequest request;
  request.replica_id = -1;
  auto& topic = request.topics.emplace_back();
  topic.name = "cold";
  topic.partitions.emplace_back().timestamp = 0;
  const auto response =
      port_.call<kafka::ListOffsetsResponse>(*client_, request, 7, std::chrono::seconds(5));
  EXPECT_EQ(response.body.topics.at(0).partitions.at(0).offset, 0);
  EXPECT_GE(thread_.waited(), kRead);
  EXPECT_EQ(port_.disk.waited(), thread_.waited());
}

TEST_F(UncachedFetch, AClientThatLeavesEndsItsReads) {
  client_->send(testing_support::request_frame(request_, 12, 1));
  port_.simulation.run_for(kRead / 2);
  const Duration first_read = thread_.waited();
  ASSERT_GT(first_read, Duration::zero());
  client_->close();
  port_.simulation.run_for(std::chrono::seconds(1));
  EXPECT_EQ(thread_.waited(), first_read);
}

}  // namespace
}  // namespace barnabas::api
