// kafka-log-dirs: what lies in the brokers' directories, as one line of JSON.

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <set>
#include <string>
#include <vector>

#include "cli/kafka_tools/framework/setting.h"
#include "cli/output/json_text.h"
#include "kafka/messages/describe_log_dirs.h"

namespace barnabas::cli::kafka_tools {
namespace {

// `topics`: only these; empty: all.
Json directory_json(const kafka::DescribeLogDirsResponse::DescribeLogDirsResult& in,
                    const std::set<std::string>& topics) {
  std::vector<Json> partitions;
  for (const auto& topic : in.topics) {
    if (!topics.empty() && !topics.contains(std::string(topic.name))) continue;
    for (const auto& partition : topic.partitions) {
      partitions.push_back(client::packed(
          {{"partition", absl::StrCat(std::string(topic.name), "-", partition.partition_index)},
           {"size", partition.partition_size},
           {"offsetLag", partition.offset_lag},
           {"isFuture", partition.is_future_key}}));
    }
  }
  const Json error =
      error_of(in) == ErrorCode::kNone ? Json() : Json(exception_class(error_of(in)));
  return {{"partitions", std::move(partitions)}, {"error", error}, {"logDir", in.log_dir}};
}

Result<void> run_log_dirs(const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const auto cluster, find_cluster(arguments));
  std::set<int32_t> known, brokers, missing;
  for (const client::Node& node : cluster->pool().nodes()) known.insert(node.id);
  for (const absl::string_view word :
       absl::StrSplit(arguments.value_or("broker-list", ""), ',', absl::SkipEmpty())) {
    int32_t id = 0;
    if (!absl::SimpleAtoi(word, &id)) {
      return input_error(absl::StrCat("--broker-list: ", word, " is not a broker's id"));
    }
    (known.contains(id) ? brokers : missing).insert(id);
  }
  if (!missing.empty()) {
    return tool_error(absl::StrCat(
        "ERROR: The given brokers do not exist from --broker-list: ", absl::StrJoin(missing, ","),
        ". Current existent brokers: ", absl::StrJoin(known, ",")));
  }
  if (brokers.empty()) brokers = known;
  const std::set<std::string> topics =
      absl::StrSplit(arguments.value_or("topic-list", ""), ',', absl::SkipEmpty());
  kafka::DescribeLogDirsRequest request;
  request.topics.reset();
  streams.out << "Querying brokers for log directories information\n";
  std::vector<Json> answers;
  for (const int32_t broker : brokers) {
    TRY_ASSIGN(
        const auto answer,
        as_result(cluster->pool().ask_broker<kafka::DescribeLogDirsResponse>(broker, request)));
    TRY(check_code(error_of(answer.body), std::nullopt));
    std::vector<Json> directories;
    for (const auto& directory : answer.body.results) {
      directories.push_back(directory_json(directory, topics));
    }
    answers.push_back(client::packed({{"broker", broker}, {"logDirs", std::move(directories)}}));
  }
  streams.out << "Received log directory information from brokers " << absl::StrJoin(brokers, ",")
              << '\n'
              << json_text({{"brokers", std::move(answers)}, {"version", 1}}) << '\n';
  return {};
}

}  // namespace

int log_dirs(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = with_common({
      {"describe", Takes::kNothing, "Describe the log directories"},
      {"topic-list", Takes::kValue, "Comma-separated topics (default: all)"},
      {"broker-list", Takes::kValue, "Comma-separated broker IDs (default: all)"},
  });
  Invocation call("Show the usage of the brokers' log directories.", flags, streams);
  if (const auto code = call.read(words)) return *code;
  for (const char* needed : {"bootstrap-server", "describe"}) {
    if (!call.has(needed)) return call.missing(needed);
  }
  return exit_code(run_log_dirs(call, streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
