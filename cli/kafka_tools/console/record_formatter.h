// The output of Kafka's formatters for __consumer_offsets: JSON objects with no separator.

#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cli/kafka_tools/framework/problems.h"

namespace barnabas::cli::kafka_tools {

inline constexpr char kDefaultFormatter[] = "DefaultMessageFormatter";

// "" for a record of another kind; an error where it is damaged.
using RecordFormatter = Result<std::string> (*)(std::optional<std::string_view> key,
                                                std::optional<std::string_view> value);

// `name`: "org.apache.kafka.tools.consumer.OffsetsMessageFormatter", or only its last part.
// nullptr: the default one, which prints bytes as they are. An error says which ones there are.
Result<RecordFormatter> find_record_formatter(std::string_view name);

}  // namespace barnabas::cli::kafka_tools
