// The JSON files that kafka-delete-records, kafka-leader-election and kafka-reassign-partitions
// take.

#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/kafka_tools/framework/offsets.h"
#include "cli/kafka_tools/framework/problems.h"

namespace barnabas::cli::kafka_tools {

struct NamedPartition {
  TopicPartition id;
  int64_t offset = 0;  // where the file has offsets
};

// {"partitions": [{"topic": "t", "partition": 0, "offset": 5}, ...], "version": 1}. Numbers may be
// quoted, and comments are skipped. An error names the line and the cause.
Result<std::vector<NamedPartition>> parse_partitions(const std::string& text, bool with_offsets);
Result<std::vector<NamedPartition>> read_partitions(const std::string& file, bool with_offsets);

inline constexpr char kAnyLogDir[] = "any";
struct AssignmentFile {
  std::map<TopicPartition, std::vector<int32_t>> replicas;
  std::map<TopicPartition, std::vector<std::string>> log_dirs;  // only lists that name a path
};
// The same with "replicas": [1, 2] in each entry, and optionally "log_dirs": ["any", "/b"].
Result<AssignmentFile> read_assignments(const std::string& file);
// {"topics": [{"topic": "t"}, ...], "version": 1}
Result<std::set<std::string>> read_topic_names(const std::string& file);

}  // namespace barnabas::cli::kafka_tools
