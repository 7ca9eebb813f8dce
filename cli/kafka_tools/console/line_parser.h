// Kafka's LineMessageReader: a line has optional headers, an optional key and a value.

#pragma once

#include "cli/kafka_tools/console/tool_producer.h"
#include "cli/kafka_tools/framework/java_pattern.h"
#include "cli/kafka_tools/framework/problems.h"

namespace barnabas::cli::kafka_tools {

class LineParser {
 public:
  static Result<LineParser> create(const JavaProperties& properties);

  Result<ProducerRecord> parse(const std::string& line, int64_t number) const;

 private:
  Result<void> add_headers(const std::string& text, int64_t number, ProducerRecord& record) const;

  bool parse_key_ = false, parse_headers_ = false, ignore_error_ = false;
  std::string key_separator_, header_delimiter_, header_separator_, header_key_separator_;
  std::optional<JavaPattern> header_pattern_;  // absent: header_separator_ is plain text
  std::optional<std::string> null_marker_;
};

}  // namespace barnabas::cli::kafka_tools
