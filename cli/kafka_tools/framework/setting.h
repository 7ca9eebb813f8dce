// The parts that all tools share: --bootstrap-server, --command-config, --help, --version and error
// reporting.

#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/kafka_tools/framework/arguments.h"
#include "cli/kafka_tools/framework/java_pattern.h"
#include "cli/kafka_tools/framework/problems.h"
#include "cli/kafka_tools/framework/tools.h"
#include "client/kafka_admin/wire_cluster.h"

namespace barnabas::cli::kafka_tools {

using client::CommittedOffset;
using client::OffsetAnswer;
using client::TopicPartition;
using client::WireCluster;

using Settings = std::vector<std::pair<std::string, std::string>>;

// The tool's own flags and the common ones.
std::vector<Flag> with_common(std::vector<Flag> flags);

// The arguments of one run of a tool, and its usage errors.
class Invocation : public Arguments {
 public:
  Invocation(const char* purpose, std::vector<Flag> flags, Streams streams)
      : purpose_(purpose), flags_(std::move(flags)), streams_(streams) {}

  // Returns an exit code after --help, --version or a usage error. Up to `commands` words may
  // belong to no flag. A tool without commands ignores such words with a warning.
  std::optional<int> read(const std::vector<std::string>& words, size_t commands = 0);
  // These print the error and the help, and return the exit code.
  int misuse(const std::string& sentence) const;
  int missing(const char* flag) const;

 private:
  const char* purpose_;
  std::vector<Flag> flags_;
  Streams streams_;
};

// The cluster named by --bootstrap-server. Of --command-config, the TLS and SASL settings,
// client.id and default.api.timeout.ms apply.
Result<std::unique_ptr<WireCluster>> find_cluster(
    const Arguments& arguments,
    std::chrono::milliseconds patience = std::chrono::milliseconds(60'000));

// "key=value" lines of a properties file, and "key=value" words.
Result<Settings> read_settings(const std::string& file);
Result<std::pair<std::string, std::string>> split_setting(std::string_view word);

// Names that a pattern with ',' for "or" matches, as Kafka's IncludeList does.
class NamePattern {
 public:
  static Result<NamePattern> compile(const std::string& pattern);
  bool matches(std::string_view name) const;

 private:
  explicit NamePattern(JavaPattern pattern) : pattern_(std::move(pattern)) {}
  JavaPattern pattern_;
};

std::string pad(std::string_view text, size_t width);  // with spaces on the right
// The first row has the titles. Each cell is padded to its column's width and ends with a tab.
void print_tabbed(std::ostream& out, const std::vector<std::vector<std::string>>& rows);

}  // namespace barnabas::cli::kafka_tools
