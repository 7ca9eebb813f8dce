// A producer for one topic: librdkafka, with the partitioner and max.block.ms of Kafka's Java
// client.

#pragma once

#include <functional>
#include <optional>

#include "cli/kafka_tools/console/producer_config.h"
#include "cli/kafka_tools/framework/problems.h"

namespace barnabas::cli::kafka_tools {

struct ProducerRecord {
  std::optional<std::string> key, value;
  std::vector<std::pair<std::string, std::optional<std::string>>> headers;
  int64_t timestamp_ms = 0;  // 0: now
};

struct SendResult {
  rd_kafka_resp_err_t error;
  std::optional<std::string_view> key, value;
  int32_t partition = -1;
  int64_t offset = -1;

  // The class of the exception that Java's producer has for the error.
  std::string exception() const;
};

class ToolProducer {
 public:
  // `report` gets the result of each record, inside of send(), poll() or flush().
  explicit ToolProducer(std::function<void(const SendResult&)> report)
      : report_(std::move(report)) {}
  ToolProducer(const ToolProducer&) = delete;
  ToolProducer& operator=(const ToolProducer&) = delete;

  // kBulk has larger batches, a larger buffer and longer timeouts.
  enum class Defaults { kJava, kBulk };

  Result<void> open(const JavaProperties& properties, const std::string& topic, std::ostream& err,
                    Defaults profile = Defaults::kJava);
  // Waits up to max.block.ms for the topic and for space in the buffer.
  void send(const ProducerRecord& record);
  void poll(int timeout_ms) { rd_kafka_poll(handle(), timeout_ms); }
  // Waits for all results. Fails if any record has failed.
  Result<void> flush();

  rd_kafka_t* handle() const { return handle_.get(); }

 private:
  using Deadline = std::chrono::steady_clock::time_point;

  static void on_delivery(rd_kafka_t* handle, const rd_kafka_message_t* message, void* self);
  void finish(const SendResult& result);
  rd_kafka_resp_err_t await_topic(Deadline deadline);
  rd_kafka_resp_err_t enqueue(const ProducerRecord& record, Deadline deadline);

  const std::function<void(const SendResult&)> report_;
  client::KafkaHandle handle_;
  std::unique_ptr<rd_kafka_topic_t, decltype(&rd_kafka_topic_destroy)> topic_{
      nullptr, rd_kafka_topic_destroy};
  std::chrono::milliseconds max_block_{};
  bool limits_buffer_wait_ = true;
  rd_kafka_resp_err_t topic_error_ = RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC;
  Deadline next_lookup_;
  int64_t failed_ = 0;

  // Records without a key go to partition `turn_` modulo the count, until a batch is full.
  uintptr_t turn_ = 0;
  size_t turn_bytes_ = 0;
  size_t bytes_per_turn_ = 0;
};

}  // namespace barnabas::cli::kafka_tools
