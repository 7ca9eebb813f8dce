// A handle of librdkafka as produce and consume need it: quick to notice a dead leader, quiet on
// stderr, and with its errors in this command's words.

#pragma once

#include <librdkafka/rdkafka.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "client/connection/connection_settings.h"
#include "client/connection/problem.h"

namespace barnabas::client {

struct KafkaDestroy {
  void operator()(rd_kafka_t* handle) const { rd_kafka_destroy(handle); }
  void operator()(rd_kafka_topic_partition_list_t* list) const {
    rd_kafka_topic_partition_list_destroy(list);
  }
};
using KafkaHandle = std::unique_ptr<rd_kafka_t, KafkaDestroy>;
using PartitionList = std::unique_ptr<rd_kafka_topic_partition_list_t, KafkaDestroy>;

using Properties = std::vector<std::pair<std::string, std::string>>;

// A topic, and how librdkafka reaches it.
struct StreamOptions {
  ConnectionSettings connection;
  std::string topic;
  int32_t partition = -1;
  Properties properties;  // the user's own, such as -X
};

// Whether librdkafka has a property of this name.
bool is_kafka_property(const std::string& key, const std::string& value);

// `properties` are set over quick defaults, and what was typed (-X) over them. `opaque` reaches the
// callbacks; `delivered` may be null.
Result<KafkaHandle> open_kafka(rd_kafka_type_t type, const StreamOptions& stream,
                               const Properties& properties, void* opaque,
                               void (*delivered)(rd_kafka_t*, const rd_kafka_message_t*, void*));

// Both for codes of the protocol and for librdkafka's own (negative) ones.
Problem kafka_problem(rd_kafka_resp_err_t error, const std::string& tried,
                      const StreamOptions& stream);

// Whether a broker says within a second that the topic does not exist. Creates no topic.
bool is_unknown_topic(const StreamOptions& stream);

// The topic's partitions, or why they cannot be had.
Result<std::vector<int32_t>> partitions_of(rd_kafka_t* handle, const StreamOptions& stream,
                                           std::chrono::milliseconds timeout,
                                           const std::string& tried, bool (*interrupted)());

}  // namespace barnabas::client
