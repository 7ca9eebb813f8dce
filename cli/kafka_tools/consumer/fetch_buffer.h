// Fetched batches that the application has not read yet. They are decompressed one at a time.

#pragma once

#include <deque>

#include "cli/kafka_tools/consumer/positions.h"
#include "cli/kafka_tools/framework/problems.h"
#include "client/kafka_admin/fetch_partition.h"
#include "kafka/records/record.h"

namespace barnabas::cli::kafka_tools {

// One take() stops decompressing at this size.
inline constexpr size_t kMaxPollBytes = 16 << 20;

struct ConsumerRecord : kafka::RecordView {
  const TopicPartition* partition = nullptr;
  bool log_append_time = false;
};

class FetchBuffer {
 public:
  explicit FetchBuffer(bool check_crcs) : check_crcs_(check_crcs) {}

  // `fetched` is the response of `broker` to a fetch at `offset`.
  Result<void> add(int32_t broker, const TopicPartition& partition, int64_t offset,
                   client::FetchedBatches fetched);
  bool holds_data_of(int32_t broker) const { return brokers_.contains(broker); }
  size_t brokers() const { return brokers_.size(); }

  // Advances `positions`, and drops the data of partitions that have moved or were revoked. The
  // records are valid until the next call.
  Result<std::vector<ConsumerRecord>> take(size_t max_records, FetchPositions& positions);

 private:
  struct Chunk {
    int32_t broker = -1;
    TopicPartition partition;
    int64_t next = 0;
    int64_t end = 0;
    int32_t end_epoch = -1;  // of the last batch, which may be a marker
    client::FetchedBatches fetched;
    std::deque<kafka::BatchView> batches;  // without markers and aborted batches
    // Of the batch that is being read.
    std::shared_ptr<std::string> plain;
    std::deque<ConsumerRecord> records;
    int32_t epoch = -1;
  };

  Result<void> decode_next_batch(Chunk& chunk) const;
  void drop_front();

  const bool check_crcs_;
  std::deque<std::shared_ptr<Chunk>> chunks_;
  std::map<int32_t, size_t> brokers_;        // the number of chunks from each
  std::vector<std::shared_ptr<void>> lent_;  // the memory of the last take()
};

}  // namespace barnabas::cli::kafka_tools
