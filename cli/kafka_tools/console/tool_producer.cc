#include "cli/kafka_tools/console/tool_producer.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include "cli/framework/interrupts.h"
#include "cli/kafka_tools/framework/setting.h"
#include "cli/output/output.h"
#include "cli/output/record_layout.h"
#include "common/random.h"
#include "kafka/messages/describe_configs.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr int64_t kDefaultMaxBlockMs = 60'000;
constexpr int kProducerRetryMs = 50;
constexpr int64_t kMaxLookupMs = 3000;
// Piped records share one failed lookup. Each would otherwise wait for max.block.ms.
constexpr std::chrono::seconds kFailedLookupLifetime{1};
constexpr size_t kRecordOverheadBytes = 8;

template <bool kUsesKeys>
int32_t choose_partition(const rd_kafka_topic_t* topic, const void* key, size_t size, int32_t count,
                         void* /*topic_opaque*/, void* turn) {
  if (kUsesKeys && key != nullptr)
    return rd_kafka_msg_partitioner_murmur2(topic, key, size, count, nullptr, nullptr);
  auto partition =
      static_cast<int32_t>(reinterpret_cast<uintptr_t>(turn) % static_cast<uintptr_t>(count));
  for (int32_t i = 0; i < count && rd_kafka_topic_partition_available(topic, partition) == 0; ++i) {
    partition = (partition + 1) % count;
  }
  return partition;
}

// librdkafka cannot split a batch that the broker rejects, so large batches need the topic's
// limits.
int64_t bulk_batch_bytes(const client::ConnectionSettings& connection, const std::string& topic) {
  constexpr int8_t kTopicResourceType = 2;
  constexpr int64_t kLargestBatchBytes = 1'000'000;
  kafka::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = kTopicResourceType;
  resource.resource_name = topic;
  resource.configuration_keys = std::vector<std::string_view>{"max.message.bytes", "segment.bytes"};
  WireCluster cluster(connection, {.timeout = std::chrono::seconds(1)});
  const auto response = cluster.pool().ask<kafka::DescribeConfigsResponse>(request);
  if (!response.ok() || response->body.results.empty() || response->body.results[0].configs.empty())
    return kDefaultBatchBytes;
  int64_t bytes = kLargestBatchBytes;
  for (const auto& config : response->body.results[0].configs) {
    int64_t limit = 0;
    if (!absl::SimpleAtoi(std::string(config.value.value_or("")), &limit))
      return kDefaultBatchBytes;
    bytes = std::min(bytes, limit / 2);  // the topic's codec may enlarge a batch
  }
  return bytes;
}

ClientConfig with_bulk_defaults(ClientConfig config, const std::string& topic) {
  constexpr int64_t kBufferBytes = 128 << 20;  // holds the largest record
  constexpr int64_t kDeliveryTimeoutMs = 300'000;
  const int64_t linger_ms = std::min<int64_t>(config.number("linger.ms", 0), INT32_MAX);
  config.java.emplace("buffer.memory", absl::StrCat(kBufferBytes));
  config.java.emplace("delivery.timeout.ms", absl::StrCat(kDeliveryTimeoutMs + linger_ms));
  if (!config.java.contains("batch.size"))
    config.java["batch.size"] = absl::StrCat(bulk_batch_bytes(config.connection, topic));
  return config;
}

}  // namespace

std::string SendResult::exception() const {
  if (error > 0) return exception_class(static_cast<ErrorCode>(error));
  if (error == RD_KAFKA_RESP_ERR__TRANSPORT) return exception_class(ErrorCode::kNetworkException);
  const bool late =
      error == RD_KAFKA_RESP_ERR__TIMED_OUT || error == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT ||
      error == RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC || error == RD_KAFKA_RESP_ERR__QUEUE_FULL;
  return late ? exception_class(ErrorCode::kRequestTimedOut)
              : "org.apache.kafka.common.KafkaException";
}

Result<void> ToolProducer::open(const JavaProperties& properties, const std::string& topic,
                                std::ostream& err, Defaults profile) {
  TRY_ASSIGN(const ClientConfig config, client_config(ClientRole::kProducer, properties, err));
  if (config.java.contains("transactional.id")) {
    return invalid_property("transactional.id", config.text("transactional.id"),
                            "this tool does not use transactions");
  }
  const bool as_java = !config.rdkafka.contains("partitioner") &&
                       !config.rdkafka.contains("sticky.partitioning.linger.ms");
  client::Properties defaults;
  if (as_java) defaults.emplace_back("sticky.partitioning.linger.ms", "0");
  const bool bulk = profile == Defaults::kBulk;
  limits_buffer_wait_ = !bulk || config.java.contains("max.block.ms");
  const auto stream =
      producer_stream(bulk ? with_bulk_defaults(config, topic) : config, topic, err);
  auto opened = client::open_kafka(RD_KAFKA_PRODUCER, stream, defaults, this, on_delivery);
  if (!opened) return input_error(to_text(opened.error()));
  handle_ = std::move(opened.value());
  rd_kafka_topic_conf_t* conf = rd_kafka_default_topic_conf_dup(handle());
  if (as_java) {
    rd_kafka_topic_conf_set_partitioner_cb(
        conf, ignores_keys(config) ? choose_partition<false> : choose_partition<true>);
  }
  topic_.reset(rd_kafka_topic_new(handle(), topic.c_str(), conf));
  if (topic_ == nullptr) return code_error(ErrorCode::kInvalidTopicException, std::nullopt);
  max_block_ = std::chrono::milliseconds(
      std::min<int64_t>(config.number("max.block.ms", kDefaultMaxBlockMs), INT32_MAX));
  if (!uses_round_robin(config)) {
    turn_ = system_random()->below(INT32_MAX);
    bytes_per_turn_ = static_cast<size_t>(config.number("batch.size", kDefaultBatchBytes));
  }
  return {};
}

rd_kafka_resp_err_t ToolProducer::await_topic(Deadline deadline) {
  for (;; poll(kProducerRetryMs)) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - Deadline::clock::now());
    const auto wait_ms =
        static_cast<int>(std::clamp<int64_t>(left.count(), kProducerRetryMs, kMaxLookupMs));
    const rd_kafka_metadata_t* metadata = nullptr;
    rd_kafka_resp_err_t error = rd_kafka_metadata(handle(), 0, topic_.get(), &metadata, wait_ms);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
      if (metadata->topic_cnt == 1) error = metadata->topics[0].err;
      rd_kafka_metadata_destroy(metadata);
    }
    if (error >= 0 && error != RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART &&
        !client::is_transient_error(static_cast<kafka::ErrorCode>(error)))
      return error;
    if (Deadline::clock::now() >= deadline || interrupted()) {
      return error > 0 ? RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC : RD_KAFKA_RESP_ERR__TIMED_OUT;
    }
  }
}

rd_kafka_resp_err_t ToolProducer::enqueue(const ProducerRecord& record, Deadline deadline) {
  const auto data = [](const std::optional<std::string>& bytes) {
    return bytes.has_value() ? const_cast<char*>(bytes->data()) : nullptr;
  };
  const auto size = [](const auto& bytes) { return bytes.has_value() ? bytes->size() : 0; };
  rd_kafka_headers_t* headers = rd_kafka_headers_new(record.headers.size());
  for (const auto& [name, value] : record.headers) {
    rd_kafka_header_add(headers, name.data(), std::ssize(name), data(value),
                        static_cast<ssize_t>(size(value)));
  }
  void* const turn = reinterpret_cast<void*>(turn_);
  turn_bytes_ += size(record.key) + size(record.value) + kRecordOverheadBytes;
  if (turn_bytes_ >= bytes_per_turn_) {
    turn_bytes_ = 0;
    ++turn_;
  }
  for (;; poll(kProducerRetryMs)) {
    rd_kafka_resp_err_t error = rd_kafka_producev(
        handle(), RD_KAFKA_V_RKT(topic_.get()), RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY),
        RD_KAFKA_V_VALUE(data(record.value), size(record.value)),
        RD_KAFKA_V_KEY(data(record.key), size(record.key)), RD_KAFKA_V_HEADERS(headers),
        RD_KAFKA_V_TIMESTAMP(record.timestamp_ms), RD_KAFKA_V_OPAQUE(turn), RD_KAFKA_V_END);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return error;
    if (error == RD_KAFKA_RESP_ERR__QUEUE_FULL && rd_kafka_outq_len(handle()) == 0) {
      error = RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE;  // for buffer.memory
    }
    if (error != RD_KAFKA_RESP_ERR__QUEUE_FULL || Deadline::clock::now() >= deadline) {
      rd_kafka_headers_destroy(headers);
      return error;
    }
  }
}

void ToolProducer::send(const ProducerRecord& record) {
  const Deadline now = Deadline::clock::now();
  if (topic_error_ != RD_KAFKA_RESP_ERR_NO_ERROR && now >= next_lookup_) {
    topic_error_ = await_topic(now + max_block_);
    next_lookup_ = Deadline::clock::now() + kFailedLookupLifetime;
  }
  rd_kafka_resp_err_t error = topic_error_;
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR)
    error = enqueue(record, limits_buffer_wait_ ? now + max_block_ : Deadline::max());
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) finish({error, record.key, record.value});
  poll(0);
}

void ToolProducer::on_delivery(rd_kafka_t* /*handle*/, const rd_kafka_message_t* message,
                               void* self) {
  const RecordView record = record_view("", *message, false);
  static_cast<ToolProducer*>(self)->finish({message->err, record.key, record.value,
                                            record.partition,
                                            std::max<int64_t>(record.offset, -1)});
}

void ToolProducer::finish(const SendResult& result) {
  if (result.error != RD_KAFKA_RESP_ERR_NO_ERROR) ++failed_;
  report_(result);
}

Result<void> ToolProducer::flush() {
  rd_kafka_flush(handle(), -1);  // each record has a result after delivery.timeout.ms
  if (failed_ == 0) return {};
  return tool_error(absl::StrCat(counted(failed_, "record was", "records were"), " not sent"));
}

}  // namespace barnabas::cli::kafka_tools
