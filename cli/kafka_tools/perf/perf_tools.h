// Kafka's tools for throughput and latency.

#pragma once

#include "cli/kafka_tools/framework/tools.h"

namespace barnabas::cli::kafka_tools {

int producer_perf_test(const std::vector<std::string>& words, Streams streams);
int e2e_latency(const std::vector<std::string>& words, Streams streams);
int consumer_perf_test(const std::vector<std::string>& words, Streams streams);

}  // namespace barnabas::cli::kafka_tools
