// Turns a tool's client properties into the options of its Consumer.

#pragma once

#include "cli/kafka_tools/console/console_client.h"
#include "cli/kafka_tools/consumer/consumer_options.h"
#include "cli/kafka_tools/framework/problems.h"

namespace barnabas::cli::kafka_tools {

// Also reads --topic and --include. The consumer will warn on `err`.
Result<ConsumerOptions> consumer_options(const Arguments& arguments,
                                         const JavaProperties& properties, std::ostream& err);

}  // namespace barnabas::cli::kafka_tools
