// Kafka's deserializers, by the names of their classes.

#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "cli/kafka_tools/framework/problems.h"

namespace barnabas::cli::kafka_tools {

// A record's bytes as the text that Java prints of them; an error where they are too few or too
// many for the type.
using Deserializer = std::function<Result<std::string>(std::string_view bytes)>;
// Returns a setting of the deserializer, or "".
using DeserializerSettings = std::function<std::string(const std::string& name)>;

// `name`: "org.apache.kafka.common.serialization.LongDeserializer", or only its last part. An error
// says which ones there are.
Result<Deserializer> find_deserializer(
    std::string_view name,
    const DeserializerSettings& setting = [](const std::string&) { return ""; });

}  // namespace barnabas::cli::kafka_tools
