#include "cli/kafka_tools/console/producer_config.h"

#include <algorithm>

namespace barnabas::cli::kafka_tools {
namespace {

struct RdkafkaNumber {
  const char* key;
  int64_t min;
  int64_t max;
  const char* renamed = nullptr;
};

constexpr RdkafkaNumber kRdkafkaNumbers[] = {
    {"batch.size", 1, INT32_MAX},
    {"connections.max.idle.ms", 0, INT32_MAX},
    {"delivery.timeout.ms", 0, INT32_MAX},
    {"linger.ms", 0, 900'000},
    {"max.in.flight.requests.per.connection", 1, 1'000'000},
    {"max.request.size", 1000, 1'000'000'000, "message.max.bytes"},
    {"metadata.max.age.ms", 1000, 3'600'000, "topic.metadata.refresh.interval.ms"},
    {"receive.buffer.bytes", 0, 100'000'000, "socket.receive.buffer.bytes"},
    {"reconnect.backoff.max.ms", 0, 3'600'000},
    {"reconnect.backoff.ms", 0, 3'600'000},
    {"request.timeout.ms", 1, 900'000},
    {"retries", 0, INT32_MAX},
    {"retry.backoff.ms", 1, 300'000},
    {"send.buffer.bytes", 0, 100'000'000, "socket.send.buffer.bytes"},
    {"socket.connection.setup.timeout.ms", 1000, INT32_MAX},
};

std::map<std::string, int64_t> rdkafka_numbers(const ClientConfig& config) {
  constexpr int64_t kDeliveryTimeoutMs = 120'000;
  constexpr int64_t kBufferBytes = 32 << 20;
  constexpr int64_t kMaxCompressionLevel = 12;
  std::map<std::string, int64_t> out = {{"batch.size", kDefaultBatchBytes},
                                        {"linger.ms", 5},
                                        {"reconnect.backoff.ms", 10},
                                        {"reconnect.backoff.max.ms", 200}};
  for (const auto& [key, min, max, renamed] : kRdkafkaNumbers) {
    if (config.java.contains(key))
      out[renamed == nullptr ? key : renamed] = std::clamp(config.number(key, 0), min, max);
  }
  out.emplace("delivery.timeout.ms", kDeliveryTimeoutMs + out["linger.ms"]);
  out["reconnect.backoff.ms"] =
      std::min(out["reconnect.backoff.ms"], out["reconnect.backoff.max.ms"]);
  out["queue.buffering.max.kbytes"] =
      std::min<int64_t>((config.number("buffer.memory", kBufferBytes) - 1) / 1024 + 1, INT32_MAX);
  const int64_t level =
      config.number("compression." + config.text("compression.type") + ".level", -1);
  if (level != -1) out["compression.level"] = std::clamp<int64_t>(level, 1, kMaxCompressionLevel);
  return out;
}

}  // namespace

bool uses_round_robin(const ClientConfig& config) {
  return config.text("partitioner.class") ==
         "org.apache.kafka.clients.producer.RoundRobinPartitioner";
}

bool ignores_keys(const ClientConfig& config) {
  return uses_round_robin(config) || config.text("partitioner.ignore.keys") == "true";
}

client::StreamOptions producer_stream(const ClientConfig& config, const std::string& topic,
                                      std::ostream& err) {
  client::Properties out;
  for (const auto& [key, number] : rdkafka_numbers(config))
    out.emplace_back(key, std::to_string(number));
  const std::string acks = config.text("acks", "all");
  const bool idempotent = (acks == "all" || acks == "-1") && config.text("retries") != "0" &&
                          config.number("max.in.flight.requests.per.connection", 5) <= 5;
  out.emplace_back("enable.idempotence", idempotent ? "true" : "false");
  for (const char* key : {"acks", "compression.type", "enable.idempotence", "transactional.id"}) {
    if (config.java.contains(key)) out.emplace_back(key, config.text(key));
  }
  if (uses_round_robin(config)) {
    out.emplace_back("sticky.partitioning.linger.ms", "0");
  } else if (config.java.contains("partitioner.class")) {
    warn_about_class(err, "partitioner.class", config.text("partitioner.class"));
  }
  out.insert(out.end(), config.rdkafka.begin(), config.rdkafka.end());
  return {.connection = config.connection, .topic = topic, .properties = std::move(out)};
}

}  // namespace barnabas::cli::kafka_tools
