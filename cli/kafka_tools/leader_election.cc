// kafka-leader-election: preferred replicas lead again, or an out-of-sync one must.

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <map>

#include "cli/kafka_tools/framework/json_input.h"
#include "cli/kafka_tools/framework/setting.h"
#include "kafka/errors.h"
#include "kafka/messages/elect_leaders.h"

namespace barnabas::cli::kafka_tools {
namespace {

Result<std::vector<TopicPartition>> meant(const Arguments& arguments) {
  std::vector<TopicPartition> out;
  if (const auto file = arguments.value("path-to-json-file")) {
    TRY_ASSIGN(const auto named, read_partitions(*file, /*with_offsets=*/false));
    for (const NamedPartition& each : named) out.push_back(each.id);
  } else if (const auto topic = arguments.value("topic")) {
    TRY_ASSIGN(const auto index, arguments.narrow_or<int32_t>("partition", 0));
    out.emplace_back(*topic, index);
  }
  return out;
}

Result<void> run_leader_election(const Arguments& arguments, bool unclean, Streams streams) {
  TRY_ASSIGN(const auto partitions, meant(arguments));
  TRY_ASSIGN(const auto cluster, find_cluster(arguments));
  kafka::ElectLeadersRequest request;
  request.election_type = unclean ? 1 : 0;
  request.timeout_ms = 30'000;
  request.topic_partitions.reset();
  if (!arguments.has("all-topic-partitions")) {
    request.topic_partitions.emplace();
    for (const auto& [topic, index] : partitions) {
      auto& each = request.topic_partitions->emplace_back();
      each.topic = topic;
      each.partitions = {index};
    }
  }
  TRY_ASSIGN(const auto answer,
             as_result(cluster->pool().ask<kafka::ElectLeadersResponse>(request)));
  TRY(check_code(error_of(answer.body), std::nullopt));
  std::vector<std::string> done, needless;
  std::map<std::string, std::string> failed;
  for (const auto& topic : answer.body.replica_election_results) {
    for (const auto& result : topic.partition_result) {
      const std::string name = absl::StrCat(std::string(topic.topic), "-", result.partition_id);
      const auto error = error_of(result);
      if (error == ErrorCode::kNone) {
        done.push_back(name);
      } else if (error == ErrorCode::kElectionNotNeeded) {
        needless.push_back(name);
      } else {
        failed[name] = exception(error_of(result), result.error_message);
      }
    }
  }
  const char* const kind = unclean ? "UNCLEAN" : "PREFERRED";
  if (!done.empty()) {
    streams.out << "Successfully completed leader election (" << kind << ") for partitions "
                << absl::StrJoin(done, ", ") << '\n';
  }
  if (!needless.empty() && !arguments.has("all-topic-partitions")) {
    streams.out << "Valid replica already elected for partitions " << absl::StrJoin(needless, ", ")
                << '\n';
  }
  for (const auto& [name, why] : failed) {
    streams.out << "Error completing leader election (" << kind << ") for partition: " << name
                << ": " << why << '\n';
  }
  if (failed.empty()) return {};
  return tool_error(absl::StrCat(failed.size(), " replica(s) could not be elected"));
}

}  // namespace

int leader_election(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = with_common({
      {"admin.config", Takes::kValue, "", "command-config"},
      {"election-type", Takes::kValue, "preferred or unclean"},
      {"all-topic-partitions", Takes::kNothing, "All eligible partitions"},
      {"topic", Takes::kValue, "Topic name (with --partition)"},
      {"partition", Takes::kValue, "Partition ID (with --topic)"},
      {"path-to-json-file", Takes::kValue, "JSON file with partitions"},
  });
  Invocation call("Elect partition leaders.", flags, streams);
  if (const auto code = call.read(words)) return *code;
  for (const char* needed : {"bootstrap-server", "election-type"}) {
    if (!call.has(needed)) return call.misuse(absl::StrCat("Missing required option(s): ", needed));
  }
  const std::string type = absl::AsciiStrToLower(call.value_or("election-type", ""));
  if (type != "preferred" && type != "unclean") {
    return call.misuse(absl::StrCat(type, " is not an election type: preferred or unclean"));
  }
  const int64_t scopes = call.count({"all-topic-partitions", "topic", "path-to-json-file"});
  if (scopes != 1 || call.has("topic") != call.has("partition")) {
    return call.misuse(
        "One and only one of the following options is required: --topic with "
        "--partition, --all-topic-partitions, --path-to-json-file");
  }
  return exit_code(run_leader_election(call, type == "unclean", streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
