// A fetch of records that are not in memory waits on a reader thread, not on its network thread.

#include <gtest/gtest.h>

#include "broker/api/reader_pool.h"
#include "broker/testing/batches.h"
#include "broker/testing/kafka_port.h"
#include "kafka/messages/fetch.h"
#include "storage/testing/disk_thread.h"

namespace barnabas::api {
namespace {

class UncachedFetch : public testing::Test {
 protected:
  static constexpr int32_t kPartitions = 3;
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
      replica->produce(batch_, 1, Instant::max(), port_.broker, [](partition::ProduceAnswer) {});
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
    EXPECT_EQ(partition.records->size(), batch_.size());
  }
  EXPECT_GE(thread_.waited(), kPartitions * kRead);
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
