// Kafka's DefaultMessageFormatter, for both console consumers.

#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/kafka_tools/console/deserializer.h"
#include "cli/kafka_tools/console/record_formatter.h"
#include "cli/kafka_tools/framework/arguments.h"
#include "cli/output/record_layout.h"

namespace barnabas::cli::kafka_tools {

struct Formatter {
  RecordFormatter record = nullptr;  // if set, replaces all other fields
  bool timestamp = false, partition = false, offset = false, delivery = false, epoch = false,
       headers = false, key = false, value = true;
  std::string separator = "\t", line_separator = "\n", header_separator = ",", null = "null";
  Deserializer key_deserializer = nullptr, value_deserializer = nullptr,
               header_deserializer = nullptr;  // nullptr: the bytes
};

// From --formatter, --formatter-property, --formatter-config and the deserializer flags.
Result<Formatter> formatter_of(const Arguments& arguments);
// Fails if a deserializer does.
Result<std::string> line_of(const Formatter& formatter, const RecordView& record);

}  // namespace barnabas::cli::kafka_tools
