// What all tools have in common: --bootstrap-server, --command-config, --help, --version, and how
// they fail.

#pragma once

#include <absl/status/statusor.h>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/kafka_tools/framework/arguments.h"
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

// nullopt: go on. Else the exit code: --help and --version were answered, or the words are wrong.
// `commands`: how many words there may be that belong to no flag.
std::optional<int> settle(const absl::StatusOr<Arguments>& arguments,
                          const std::vector<Flag>& flags, const std::string& purpose,
                          Streams streams, size_t commands = 0);

// Where a flag is missing or two contradict: the sentence, then the help, exit code 1.
int misuse(Streams streams, const std::string& sentence, const std::string& purpose,
           const std::vector<Flag>& flags);

// The cluster named by --bootstrap-server. Of --command-config, only the TLS and SASL settings
// apply.
absl::StatusOr<std::unique_ptr<WireCluster>> find_cluster(
    const Arguments& arguments,
    std::chrono::milliseconds patience = std::chrono::milliseconds(60'000));

// "key=value" lines of a properties file, and "key=value" words.
absl::StatusOr<Settings> read_settings(const std::string& file);
absl::StatusOr<std::pair<std::string, std::string>> split_setting(std::string_view word);

// What went wrong on the wire, as one sentence: the broker's own, else the meaning of the code.
std::string sentence(int16_t code, std::optional<std::string_view> message);
// The Java class that Kafka's tools name for the code.
std::string exception_class(int16_t code);
// Both, as its tools print an exception.
std::string exception(int16_t code, std::optional<std::string_view> message);

// A failure of the client, worded as Kafka's tools word it.
absl::Status status_of(const client::Problem& problem);

// Names that a pattern with ',' for "or" matches, as Kafka's IncludeList does.
class NamePattern {
 public:
  static absl::StatusOr<NamePattern> compile(const std::string& pattern);
  bool matches(std::string_view name) const;

 private:
  explicit NamePattern(std::function<bool(std::string_view)> match) : match_(std::move(match)) {}
  std::function<bool(std::string_view)> match_;
};

std::string pad(std::string_view text, size_t width);  // with spaces on the right
inline bool is_internal_topic(std::string_view name) {
  return name == "__consumer_offsets" || name == "__transaction_state" ||
         name == "__share_group_state";
}

}  // namespace barnabas::cli::kafka_tools
