// A consumer for benchmarks: a member of a group, or a reader of all partitions without one.

#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cli/commands/bench/meter.h"
#include "cli/output/problem_text.h"
#include "client/kafka_client.h"

namespace barnabas::cli::bench {

struct SourceOptions {
  client::StreamOptions stream;  // with a group, a topic that starts with ^ is a pattern
  client::Properties defaults;   // stream.properties override them
  std::string group;             // empty: no group, and no offset is committed
  bool from_end = false;         // for partitions without a committed offset
  std::chrono::milliseconds timeout{10'000};  // for metadata
};

class RecordSource {
 public:
  using Record = std::unique_ptr<rd_kafka_message_t, decltype(&rd_kafka_message_destroy)>;

  // `options` must outlive the source.
  explicit RecordSource(const SourceOptions& options);
  ~RecordSource();
  RecordSource(const RecordSource&) = delete;
  RecordSource& operator=(const RecordSource&) = delete;

  Result<void> open();
  // Null after a short wait without a record, and after an error.
  Record next();

  const Result<void>& result() const { return result_; }
  Problem timed_out() const;
  // Whether every assigned partition has reached its end at least once.
  bool reached_end() const { return assigned_ > 0 && ended_.size() >= assigned_; }
  // How long the member waited for the assignments that arrived since the last call.
  Duration take_rebalance_time() { return std::exchange(rebalance_time_, Duration::zero()); }

 private:
  Result<void> subscribe();
  Result<void> start_partitions(std::vector<int32_t> partitions);
  void check_assignment();

  const SourceOptions& options_;
  const std::string tried_;
  client::KafkaHandle handle_;
  Result<void> result_;
  size_t assigned_ = 0;
  std::set<std::pair<const rd_kafka_topic_t*, int32_t>> ended_;

  // Without a group.
  rd_kafka_topic_t* topic_ = nullptr;
  rd_kafka_queue_t* queue_ = nullptr;
  std::vector<int32_t> started_;

  // With a group.
  bool subscribed_ = false;
  Instant last_check_;
  Instant unassigned_since_;
  Duration rebalance_time_{};
};

}  // namespace barnabas::cli::bench
