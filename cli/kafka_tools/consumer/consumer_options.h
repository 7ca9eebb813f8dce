// The settings of a Consumer, with the defaults of Kafka's Java consumer.

#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/connection/connection_settings.h"
#include "client/kafka_admin/read_requests.h"

namespace barnabas::cli::kafka_tools {

using client::TopicPartition;
using PartitionSet = std::set<TopicPartition>;

enum class OffsetReset { kLatest, kEarliest, kByDuration, kNone };

struct ConsumerOptions {
  using Time = std::chrono::milliseconds;

  client::ConnectionSettings connection;
  Time request_timeout{30'000};
  Time metadata_max_age{300'000};

  std::string topic;
  std::function<bool(std::string_view)> includes;  // if set, selects the topics
  bool exclude_internal_topics = true;
  bool auto_create_topics = true;

  std::string group;  // empty: no coordinator is contacted, and seek() assigns partitions
  std::optional<std::string> instance_id;
  bool consumer_protocol = false;  // KIP-848
  std::optional<std::string> remote_assignor;
  std::vector<std::string> assignors = {"range", "cooperative-sticky"};
  Time session_timeout{45'000};
  Time heartbeat_interval{3000};
  Time max_poll_interval{300'000};
  bool auto_commit = true;
  Time auto_commit_interval{5000};
  Time close_timeout{30'000};  // for the last commit

  OffsetReset reset = OffsetReset::kLatest;
  Time reset_duration{0};
  bool read_committed = false;
  client::Isolation isolation() const {
    return read_committed ? client::Isolation::kReadCommitted : client::Isolation::kReadUncommitted;
  }
  bool check_crcs = true;
  std::optional<std::string> rack;
  Time fetch_max_wait{500};
  int32_t fetch_min_bytes = 1;
  int32_t fetch_max_bytes = 50 << 20;
  int32_t partition_max_bytes = 1 << 20;
  int32_t max_poll_records = 500;

  // These run on the caller's thread.
  std::function<bool()> interrupted = [] { return false; };
  std::function<void(const std::string&)> warn = [](const std::string&) {};
  std::function<void(const PartitionSet&)> on_assigned = [](const PartitionSet&) {};
  std::function<void(const PartitionSet&)> on_revoked = [](const PartitionSet&) {};
};

}  // namespace barnabas::cli::kafka_tools
