// A consumer that behaves like Kafka's Java consumer. Use it from one thread.

#pragma once

#include <span>

#include "cli/kafka_tools/consumer/fetcher.h"
#include "cli/kafka_tools/consumer/membership.h"
#include "cli/kafka_tools/framework/problems.h"

namespace barnabas::cli::kafka_tools {

class Consumer {
 public:
  using Time = ConsumerOptions::Time;
  static constexpr Time kForever = std::chrono::years(100);

  explicit Consumer(ConsumerOptions options);
  // Commits, with enable.auto.commit, and leaves the group.
  ~Consumer();

  // Without a group. `offset` may be kAtStart or kAtEnd.
  void seek(const TopicPartition& partition, int64_t offset);
  // Without a group: assigns all partitions of the topic, and waits for their end offsets.
  Result<void> seek_all_to_end(Time timeout);

  // Waits for records, which are valid until the next call. CANCELLED after the timeout or an
  // interrupt. Do not poll again after an error: a rebalance may be half done.
  Result<std::vector<ConsumerRecord>> poll(int64_t max_records, Time timeout);
  // Moves back to these last records of a poll, so that they are not committed.
  void unread(std::span<const ConsumerRecord> records);
  // For partitions of the last poll.
  Result<void> commit(const std::map<TopicPartition, int64_t>& offsets);

 private:
  Result<void> restart_recreated_topics();
  // Sends heartbeats between polls, for example while stdout blocks.
  void keep_alive(const std::stop_token& stop);

  const ConsumerOptions options_;
  std::mutex mutex_;  // guards all fields below
  ConsumerNetwork network_{options_};
  ConsumerMetadata metadata_{options_, network_};
  FetchPositions positions_;
  FetchBuffer buffer_{options_.check_crcs};
  Fetcher fetcher_{options_, network_, metadata_, positions_, buffer_};
  std::unique_ptr<Membership> membership_;
  int64_t checked_metadata_version_ = 0;
  client::Deadline last_poll_ = steady_now();
  std::jthread heartbeats_;
};

}  // namespace barnabas::cli::kafka_tools
