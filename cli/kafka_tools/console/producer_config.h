// Translates the properties and defaults of Kafka's Java producer for librdkafka.

#pragma once

#include "cli/kafka_tools/console/client_config.h"
#include "client/kafka_client.h"

namespace barnabas::cli::kafka_tools {

inline constexpr int64_t kDefaultBatchBytes = 16384;

bool uses_round_robin(const ClientConfig& config);
bool ignores_keys(const ClientConfig& config);

// Numbers are clamped to librdkafka's ranges. Its own properties override Java's.
client::StreamOptions producer_stream(const ClientConfig& config, const std::string& topic,
                                      std::ostream& err);

}  // namespace barnabas::cli::kafka_tools
