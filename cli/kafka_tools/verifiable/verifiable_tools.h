// The clients of Kafka's system tests.

#pragma once

#include "cli/kafka_tools/framework/tools.h"

namespace barnabas::cli::kafka_tools {

int verifiable_producer(const std::vector<std::string>& words, Streams streams);
int verifiable_consumer(const std::vector<std::string>& words, Streams streams);

}  // namespace barnabas::cli::kafka_tools
