// The YAML file of `topic apply` and `topic export` (docs/guide/topics-as-code.md).

#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace barnabas::cli {

inline constexpr size_t kMaxTopicFileBytes = size_t{16} << 20;

struct TopicSpec {
  std::string name;
  std::optional<int32_t> partitions = {};
  std::optional<int32_t> replication_factor = {};
  std::map<std::string, std::string> configs = {};
  int line = 0;  // where the topic starts in its file
};

struct TopicFile {
  std::vector<TopicSpec> topics;
  std::vector<std::string> errors;  // each starts with "line N: "; with any, `topics` is unusable
};

// `text` is UTF-8. Config names and values are left for the controller to check.
TopicFile parse_topic_file(const std::string& text);
std::string topics_yaml(const std::vector<TopicSpec>& topics);
std::string topics_json(const std::vector<TopicSpec>& topics);

}  // namespace barnabas::cli
