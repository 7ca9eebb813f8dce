// kafka-get-offsets: TOPIC:PARTITION:OFFSET lines.

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <limits>

#include "cli/kafka_tools/framework/offsets.h"
#include "cli/kafka_tools/framework/setting.h"
#include "common/topic_names.h"

namespace barnabas::cli::kafka_tools {
namespace {

// "3", "1-4" (without 4), "-4", "2-"; in `end` the first index that is not meant.
struct Range {
  int32_t begin = 0;
  int64_t end = std::numeric_limits<int32_t>::max();
  bool has(int32_t index) const { return index >= begin && index < end; }
};

Result<Range> parse_range(const std::string& text) {
  Range out;
  const size_t dash = text.find('-');
  const std::string from = text.substr(0, dash);
  if (!from.empty() && !absl::SimpleAtoi(from, &out.begin)) {
    return input_error(absl::StrCat("Invalid partition range: ", text));
  }
  if (dash == std::string::npos) {
    out.end = int64_t{out.begin} + 1;
  } else if (const std::string to = text.substr(dash + 1);
             !to.empty() && !absl::SimpleAtoi(to, &out.end)) {
    return input_error(absl::StrCat("Invalid partition range: ", text));
  }
  return out;
}

struct Rule {
  NamePattern topic;
  std::vector<Range> partitions;  // empty: all
  bool matches(const TopicPartition& id) const {
    if (!topic.matches(id.topic)) return false;
    return partitions.empty() || std::any_of(partitions.begin(), partitions.end(),
                                             [&](const Range& r) { return r.has(id.partition); });
  }
};

Result<std::vector<Rule>> rules_of(const Arguments& arguments) {
  std::vector<Rule> out;
  if (const auto text = arguments.value("topic-partitions")) {
    for (const absl::string_view piece : absl::StrSplit(*text, ',', absl::SkipWhitespace())) {
      const std::vector<std::string> parts = absl::StrSplit(piece, absl::MaxSplits(':', 1));
      TRY_ASSIGN(auto topic, NamePattern::compile(parts[0].empty() ? ".*" : parts[0]));
      Rule& rule = out.emplace_back(Rule{std::move(topic), {}});
      if (parts.size() < 2 || parts[1].empty()) continue;
      TRY_ASSIGN(auto range, parse_range(parts[1]));
      rule.partitions.push_back(range);
    }
    return out;
  }
  TRY_ASSIGN(auto topic, NamePattern::compile(arguments.value_or("topic", ".*")));
  Rule& rule = out.emplace_back(Rule{std::move(topic), {}});
  for (const absl::string_view piece :
       absl::StrSplit(arguments.value_or("partitions", ""), ',', absl::SkipWhitespace())) {
    TRY_ASSIGN(auto range, parse_range(std::string(piece)));
    rule.partitions.push_back(range);
  }
  return out;
}

Result<int64_t> requested_time(const Arguments& arguments) {
  const std::string text = arguments.value_or("time", "latest");
  if (text == "latest") return kLatest;
  if (text == "earliest") return kEarliest;
  if (text == "max-timestamp") return kMaxTimestamp;
  if (text == "earliest-local") return kEarliestLocal;
  if (text == "latest-tiered") return kLatestTiered;
  if (text == "earliest-pending-upload") return kEarliestPendingUpload;
  int64_t when = 0;
  if (absl::SimpleAtoi(text, &when)) return when;
  return input_error(absl::StrCat(
      "Malformed time argument ", text,
      ". Please use -1 or latest / -2 or earliest / -3 or max-timestamp / -4 or earliest-local / "
      "-5 or latest-tiered / -6 or earliest-pending-upload, or a timestamp in ms"));
}

Result<void> run_get_offsets(const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const auto rules, rules_of(arguments));
  TRY_ASSIGN(const auto when, requested_time(arguments));
  TRY_ASSIGN(const auto cluster, find_cluster(arguments));
  TRY_ASSIGN(const auto known, as_result(cluster->pool().metadata(std::nullopt)));
  std::vector<TopicPartition> meant;
  for (const auto& topic : known.body.topics) {
    const std::string name(topic.name.value_or(""));
    if (arguments.has("exclude-internal-topics") && is_internal_topic(name)) continue;
    for (const auto& partition : topic.partitions) {
      const TopicPartition id{name, partition.partition_index};
      const bool wanted = std::any_of(rules.begin(), rules.end(),
                                      [&](const Rule& rule) { return rule.matches(id); });
      if (!wanted) continue;
      if (partition.leader_id < 0) {
        streams.err << "Error: topic-partition " << name << "-" << partition.partition_index
                    << " does not have a leader. Skip getting offsets\n";
        continue;
      }
      meant.push_back(id);
    }
  }
  if (meant.empty()) {
    return tool_error("Could not match any topic-partitions with the specified filters");
  }
  TRY_ASSIGN(const auto offsets, list_offsets(*cluster, meant, when));
  // Kafka's tool sorts by this text, so partition 10 comes before partition 2.
  std::ranges::sort(meant, {}, [](const TopicPartition& id) {
    return absl::StrCat(id.topic, "-", id.partition);
  });
  for (const TopicPartition& id : meant) {
    const OffsetAnswer& found = offsets.at(id);
    if (found.offset < 0) continue;  // nothing is there
    streams.out << id.topic << ':' << id.partition << ':' << found.offset << '\n';
  }
  return {};
}

}  // namespace

int get_offsets(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = with_common({
      {"broker-list", Takes::kValue, "", "bootstrap-server"},
      {"topic", Takes::kValue, "Topic name or regular expression"},
      {"partitions", Takes::kValue, "Comma-separated partition IDs"},
      {"topic-partitions", Takes::kValue, "Topics with partition ranges: topic:0,other:1-3,.*:2-"},
      {"time", Takes::kValue,
       "latest, earliest, max-timestamp, earliest-local, latest-tiered, earliest-pending-upload, "
       "or "
       "milliseconds since 1970"},
      {"exclude-internal-topics", Takes::kNothing, "Exclude internal topics"},
  });
  Invocation call("Show partition offsets.", flags, streams);
  if (const auto code = call.read(words)) return *code;
  if (!call.has("bootstrap-server")) return call.missing("bootstrap-server");
  if (call.has("topic-partitions") && (call.has("topic") || call.has("partitions"))) {
    return call.misuse("--topic-partitions cannot be used with --topic or --partitions");
  }
  return exit_code(run_get_offsets(call, streams), streams.err, "Error occurred: ");
}

}  // namespace barnabas::cli::kafka_tools
