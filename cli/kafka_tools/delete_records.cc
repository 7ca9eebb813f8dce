// kafka-delete-records: everything below an offset is let go.

#include <absl/strings/str_cat.h>

#include <map>

#include "cli/kafka_tools/framework/json_input.h"
#include "cli/kafka_tools/framework/setting.h"

namespace barnabas::cli::kafka_tools {
namespace {

Result<void> run_delete_records(const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const auto named, read_partitions(arguments.value_or("offset-json-file", ""),
                                               /*with_offsets=*/true));
  TRY_ASSIGN(const auto cluster, find_cluster(arguments));
  std::vector<TopicPartition> ids;
  for (const NamedPartition& each : named) ids.push_back(each.id);
  TRY_ASSIGN(const auto leaders, leaders_of(*cluster, ids));
  streams.out << "Executing records delete operation\n";
  std::map<TopicPartition, int64_t> before;
  std::map<TopicPartition, std::string> outcome;
  for (const NamedPartition& each : named) {
    const auto leader = leaders.find(each.id);
    if (leader == leaders.end() || leader->second < 0) {
      const auto topic = cluster->pool().topics().find(each.id.topic);
      const ErrorCode code =
          topic == cluster->pool().topics().end() ? ErrorCode::kNone : topic->second.code;
      outcome[each.id] = code != ErrorCode::kNone
                             ? "error: " + exception(code, std::nullopt)
                             : "error: the partition does not exist or has no leader";
      continue;
    }
    before[each.id] = each.offset;
  }
  TRY_ASSIGN(const auto deleted, cluster->delete_records(before));
  for (const auto& [id, result] : deleted) {
    const auto code = result.code;
    outcome[id] = code == ErrorCode::kNone ? absl::StrCat("low_watermark: ", result.offset)
                                           : absl::StrCat("error: ", exception(code, std::nullopt));
  }
  streams.out << "Records delete operation completed:\n";
  size_t failed = 0;
  for (const auto& [id, text] : outcome) {
    streams.out << "partition: " << id.topic << '-' << id.partition << '\t' << text << '\n';
    if (text.starts_with("error: ")) ++failed;
  }
  if (failed == 0) return {};
  return tool_error(
      absl::StrCat("Could not delete records in ", failed, " of ", outcome.size(), " partitions"));
}

}  // namespace

int delete_records(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = with_common({
      {"offset-json-file", Takes::kValue, "JSON file with partitions and offsets"},
  });
  Invocation call("Delete the records before the given offsets.", flags, streams);
  if (const auto code = call.read(words)) return *code;
  for (const char* needed : {"bootstrap-server", "offset-json-file"}) {
    if (!call.has(needed)) return call.missing(needed);
  }
  return exit_code(run_delete_records(call, streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
