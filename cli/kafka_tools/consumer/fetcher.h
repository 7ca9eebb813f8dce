// Keeps one Fetch in flight to each broker whose last response has been read.

#pragma once

#include "cli/kafka_tools/consumer/fetch_buffer.h"
#include "cli/kafka_tools/framework/problems.h"
#include "client/kafka_admin/read_requests.h"

namespace barnabas::cli::kafka_tools {

class Fetcher {
 public:
  Fetcher(const ConsumerOptions& options, ConsumerNetwork& network, ConsumerMetadata& metadata,
          FetchPositions& positions, FetchBuffer& buffer)
      : options_(options),
        network_(network),
        metadata_(metadata),
        positions_(positions),
        buffer_(buffer) {}

  // Call it after each metadata refresh. Returns whether a position was reset.
  bool reset_recreated_topics();
  // Neither waits.
  void send_fetches();
  Result<void> collect_responses();

 private:
  struct Flight {
    std::map<TopicPartition, int64_t> offsets;
    std::map<Uuid, std::string> names;  // empty if the request has topic names
    std::future<ResponseTo<kafka::FetchRequest>> response;
  };

  void send_fetch(int32_t broker, std::vector<client::FetchTarget>& targets);
  // Null if the partition was revoked or has moved since the request.
  FetchPosition* position_in(const Flight& flight, const TopicPartition& partition);
  Result<void> collect(int32_t broker, Flight& flight);
  Result<void> accept(int32_t broker, const TopicPartition& partition, FetchPosition& position,
                      const kafka::FetchResponse::PartitionData& data);
  void retry_at_leader(FetchPosition& position);

  const ConsumerOptions& options_;
  ConsumerNetwork& network_;
  ConsumerMetadata& metadata_;
  FetchPositions& positions_;
  FetchBuffer& buffer_;
  std::map<int32_t, Flight> flights_;
  bool use_topic_ids_ = true;
  // The next fetch starts after it, so that fetch.max.bytes starves no partition.
  std::map<int32_t, TopicPartition> last_served_;
};

}  // namespace barnabas::cli::kafka_tools
