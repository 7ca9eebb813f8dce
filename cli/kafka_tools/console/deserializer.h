// Kafka's deserializers by the names of their classes: what the console consumer prints of keys and
// values that are numbers.

#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <string_view>

namespace barnabas::cli::kafka_tools {

// A record's bytes as the text that Java prints of them; an error where they are too few or too
// many for the type.
using Deserializer = absl::StatusOr<std::string> (*)(std::string_view bytes);

// `name`: "org.apache.kafka.common.serialization.LongDeserializer", or only its last part. An error
// says which ones there are.
absl::StatusOr<Deserializer> find_deserializer(std::string_view name);

}  // namespace barnabas::cli::kafka_tools
