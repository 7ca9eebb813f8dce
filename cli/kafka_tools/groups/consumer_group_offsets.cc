// kafka-consumer-groups --reset-offsets and --delete-offsets.

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>
#include <absl/time/time.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "cli/kafka_tools/framework/offsets_csv.h"
#include "cli/kafka_tools/groups/consumer_groups.h"
#include "cli/kafka_tools/groups/groups.h"
#include "common/config/java_text.h"
#include "common/escape.h"
#include "kafka/errors.h"

namespace barnabas::cli::kafka_tools {
namespace {

void print_fallback_to_end(const TopicPartition& id, std::ostream& out) {
  out << "\nWarn: Partition " << id.partition << " from topic " << id.topic
      << " is empty. Falling back to latest known offset.\n";
}

void print_out_of_range(const TopicPartition& id, const client::NewOffset& next,
                        std::ostream& out) {
  out << "New offset (" << next.wanted << ") is "
      << (next.wanted < next.offset ? "lower than earliest" : "higher than latest")
      << " offset for topic partition " << id.topic << '-' << id.partition
      << ". Value will be set to " << next.offset << '\n';
}

// The inputs that all groups of one --reset-offsets share, so that they are read once.
struct ResetInputs {
  std::optional<ResetPlan> file;
  std::optional<int64_t> time;
  std::map<TopicPartition, OffsetAnswer> first, last, at_time;
};

Result<ResetInputs> reset_inputs(const Arguments& arguments) {
  ResetInputs inputs;
  if (const auto file = arguments.value("from-file")) {
    TRY_ASSIGN(inputs.file, read_reset_plan(*file));
  }
  TRY_ASSIGN(inputs.time, reset_time_of(arguments));
  return inputs;
}

// Adds the partitions that `known` lacks.
Result<void> look_up_offsets(WireCluster& cluster, std::vector<TopicPartition> ids, int64_t when,
                             std::map<TopicPartition, OffsetAnswer>& known) {
  std::erase_if(ids, [&](const TopicPartition& id) { return known.contains(id); });
  if (ids.empty()) return {};
  auto found = list_offsets(cluster, ids, when);
  if (found) known.merge(*found);
  return without_value(found);
}

Result<Offsets> wanted_offsets(WireCluster& cluster, const Arguments& arguments, const Group& group,
                               std::vector<TopicPartition> ids, ResetInputs& inputs,
                               Streams streams) {
  Offsets from_file;
  if (inputs.file.has_value()) {
    from_file = inputs.file->offsets_of(group.name);
    ids.clear();
    for (const auto& [id, offset] : from_file) ids.push_back(id);
  }
  // A consumer may have committed beyond the end that was looked up for an earlier batch.
  for (const auto& [id, committed] : group.committed) {
    const auto end = inputs.last.find(id);
    if (end != inputs.last.end() && end->second.offset < committed.offset) inputs.last.erase(end);
  }
  TRY(look_up_offsets(cluster, ids, kEarliest, inputs.first));
  TRY(look_up_offsets(cluster, ids, kLatest, inputs.last));
  if (inputs.time.has_value()) {
    TRY(look_up_offsets(cluster, ids, *inputs.time, inputs.at_time));
  }
  std::map<TopicPartition, client::NewOffset> resolved;
  for (const TopicPartition& id : ids) {
    client::KnownOffsets known{.start = inputs.first.at(id).offset,
                               .end = inputs.last.at(id).offset};
    if (inputs.time.has_value()) {
      known.at_time = inputs.at_time.at(id).offset;
      if (known.at_time < 0) print_fallback_to_end(id, streams.out);
    }
    TRY_ASSIGN(client::Position position, reset_position_of(arguments, inputs.time));
    if (inputs.file.has_value()) position = {client::Position::Kind::kOffset, from_file.at(id)};
    if (group.committed.contains(id)) {
      known.current = group.committed.at(id).offset;
    } else if (arguments.has("shift-by")) {
      return tool_error(absl::StrCat("Cannot shift offset for partition ", id.topic, "-",
                                     id.partition, " since there is no current committed offset"));
    }
    resolved[id] = client::resolve_position(position, known);
  }
  Offsets out;
  for (const auto& [id, next] : resolved) {
    if (next.wanted != next.offset) print_out_of_range(id, next, streams.err);
    out[id] = next.offset;
  }
  return out;
}

void print_plan(const std::map<std::string, Offsets>& plan, Streams streams) {
  size_t group_width = 15, topic_width = 15;
  for (const auto& [group, offsets] : plan) {
    group_width = std::max(group_width, escape_text(group).size());
    for (const auto& [id, offset] : offsets) topic_width = std::max(topic_width, id.topic.size());
  }
  const auto line = [&](std::string_view group, std::string_view topic, std::string_view index,
                        std::string_view offset) {
    streams.out << pad(group, group_width) << ' ' << pad(topic, topic_width) << ' '
                << pad(index, 10) << ' ' << offset << '\n';
  };
  streams.out << '\n';
  if (!plan.empty()) line("GROUP", "TOPIC", "PARTITION", "NEW-OFFSET");
  for (const auto& [group, offsets] : plan) {
    for (const auto& [id, offset] : offsets) {
      line(group, id.topic, absl::StrCat(id.partition), absl::StrCat(offset));
    }
  }
}

using Errors = std::map<TopicPartition, ErrorCode>;

void print_errors(const Errors& errors, Streams streams) {
  size_t width = 15;
  for (const auto& [id, error] : errors) width = std::max(width, id.topic.size());
  const auto line = [&](std::string_view topic, std::string_view index, std::string_view ended) {
    streams.out << pad(topic, width) << ' ' << pad(index, 10) << ' ' << pad(ended, 15) << '\n';
  };
  streams.out << '\n';
  line("TOPIC", "PARTITION", "STATUS");
  for (const auto& [id, error] : errors) {
    line(id.topic, id.partition < 0 ? "-" : absl::StrCat(id.partition),
         error == ErrorCode::kNone ? "Successful"
                                   : absl::StrCat("Error: ", exception(error, std::nullopt)));
  }
}

// `word` is "topic" or "topic:0,1".
Result<void> add_named_partitions(WireCluster& cluster, const std::string& word,
                                  std::vector<TopicPartition>& out) {
  const std::vector<std::string> parts = absl::StrSplit(word, absl::MaxSplits(':', 1));
  if (parts.size() < 2) {
    TRY_ASSIGN(const auto all, partitions_of(cluster, word));
    out.insert(out.end(), all.begin(), all.end());
    return {};
  }
  for (const absl::string_view piece : absl::StrSplit(absl::StripSuffix(parts[1], ","), ',')) {
    int32_t index = 0;
    if (!absl::SimpleAtoi(piece, &index)) {
      return input_error(absl::StrCat("Invalid partition number '", piece, "' in ", word));
    }
    out.push_back({parts[0], index});
  }
  return {};
}

}  // namespace

Result<std::vector<TopicPartition>> meant_partitions(WireCluster& cluster,
                                                     const Arguments& arguments, const char* flag) {
  std::vector<TopicPartition> out;
  for (const std::string& word : arguments.values(flag)) {
    TRY(add_named_partitions(cluster, word, out));
  }
  return out;
}

Result<std::optional<int64_t>> reset_time_of(const Arguments& arguments) {
  if (const auto text = arguments.value("to-datetime")) {
    absl::Time time;
    std::string error;
    // Without a zone it is UTC, as in Kafka.
    if (!absl::ParseTime("%Y-%m-%dT%H:%M:%E*S%Ez", *text, &time, &error) &&
        !absl::ParseTime("%Y-%m-%dT%H:%M:%E*S", *text, &time, &error)) {
      return input_error(absl::StrCat(*text, " is not YYYY-MM-DDTHH:mm:SS.sss: ", error));
    }
    return std::max<int64_t>(0, absl::ToUnixMillis(time));
  }
  if (!arguments.has("by-duration")) return std::nullopt;
  TRY_ASSIGN(const auto duration,
             as_result(parse_iso_duration(arguments.value_or("by-duration", ""))));
  return std::max<int64_t>(0, absl::ToUnixMillis(absl::Now()) - duration.count());
}

Result<client::Position> reset_position_of(const Arguments& arguments,
                                           std::optional<int64_t> time) {
  using client::Position;
  if (time.has_value()) return Position{Position::Kind::kTime, *time};
  if (arguments.has("to-latest")) return Position{Position::Kind::kEnd};
  if (arguments.has("to-current")) return Position{Position::Kind::kShift, 0};
  if (arguments.has("to-offset")) {
    TRY_ASSIGN(const int64_t offset, arguments.number("to-offset"));
    return Position{Position::Kind::kOffset, offset};
  }
  if (arguments.has("shift-by")) {
    TRY_ASSIGN(const int64_t by, arguments.number("shift-by"));
    return Position{Position::Kind::kShift, by};
  }
  return Position{Position::Kind::kStart};
}

Result<Offsets> plan_offsets(WireCluster& cluster, const Arguments& arguments, const Group& group,
                             std::vector<TopicPartition> ids, Streams streams) {
  TRY_ASSIGN(auto inputs, reset_inputs(arguments));
  return wanted_offsets(cluster, arguments, group, std::move(ids), inputs, streams);
}

Result<void> reset_offsets(WireCluster& cluster, const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const auto names, meant_groups(cluster, arguments));
  std::vector<TopicPartition> named;
  if (arguments.count({"from-file", "all-topics"}) == 0) {
    TRY_ASSIGN(named, meant_partitions(cluster, arguments));
  }
  const auto partitions = [&](const Group& group) {
    if (!arguments.has("all-topics")) return named;
    std::vector<TopicPartition> ids;
    ids.reserve(group.committed.size());
    for (const auto& [id, offset] : group.committed) ids.push_back(id);
    return ids;
  };
  return reset_groups(cluster, arguments, names, {partitions, nullptr, print_plan}, streams);
}

Result<void> reset_groups(WireCluster& cluster, const Arguments& arguments,
                          const std::vector<std::string>& names, const ResetSteps& steps,
                          Streams streams) {
  TRY_ASSIGN(auto inputs, reset_inputs(arguments));
  // With --export, stdout holds the CSV and nothing else.
  const Streams remarks{streams.in, arguments.has("export") ? streams.err : streams.out,
                        streams.err};
  std::map<std::string, Offsets> outcome;
  bool lacks_plan = false;
  const auto reset = [&](const Group& group) -> Result<void> {
    Offsets& offsets = outcome[group.name];  // Kafka's tool prints the titles even if it is empty
    // A group that does not exist yet comes into being by its first offsets.
    if (group.state != "Empty" && group.exists()) {
      remarks.out << "\nError: Assignments can only be reset if the group '"
                  << escape_text(group.name) << "' is inactive, but the current state is "
                  << group.state << ".\n";
      return {};
    }
    TRY_ASSIGN(auto ids, steps.partitions(group));
    TRY_ASSIGN(offsets, wanted_offsets(cluster, arguments, group, std::move(ids), inputs, remarks));
    if (offsets.empty() && arguments.has("from-file")) {
      remarks.out << "\nError: No reset plan for group " << escape_text(group.name) << " found\n";
      lacks_plan = true;
      return {};
    }
    if (!arguments.has("execute")) return {};
    if (!offsets.empty()) TRY(commit_offsets(cluster, group, offsets));
    return steps.committed ? steps.committed(group) : Result<void>();
  };
  TRY(visit_groups(cluster, names, /*with_offsets=*/true,
                   [&](const std::vector<Group>& groups) -> Result<void> {
                     for (const Group& group : groups) {
                       TRY(reset(group));
                     }
                     return {};
                   }));
  if (!arguments.has("execute") && !arguments.has("dry-run") && !arguments.has("export")) {
    streams.err << "WARN: No action will be performed as the --execute option is missing.\n";
  }
  if (arguments.has("export")) {
    const bool one_named = arguments.values("group").size() == 1;
    for (const auto& [name, offsets] : outcome) {
      for (const auto& [id, offset] : offsets) {
        if (!one_named) streams.out << csv_name(name) << ',';
        streams.out << csv_name(id.topic) << ',' << id.partition << ',' << offset << '\n';
      }
    }
    streams.out << '\n';
  } else {
    steps.print(outcome, streams);
  }
  return lacks_plan ? said_already() : Result<void>();
}

Result<void> delete_group_offsets(WireCluster& cluster, const std::string& name,
                                  const std::vector<std::string>& topics, Streams streams) {
  std::vector<TopicPartition> ids;
  Errors missing_topics;
  for (const std::string& word : topics) {
    Result<void> ended = add_named_partitions(cluster, word, ids);
    if (ended) continue;
    const auto topic = cluster.pool().topics().find(word);
    if (topic == cluster.pool().topics().end() || topic->second.code == ErrorCode::kNone)
      return ended;
    missing_topics[{word, -1}] = topic->second.code;
  }
  const auto codes = cluster.delete_offsets(name, {ids.begin(), ids.end()});
  const auto whole = codes ? ErrorCode::kNone : codes.error().error_code;
  if (!codes && whole == ErrorCode::kNone) return codes.error();
  Errors errors;
  if (codes) {
    for (const auto& [id, code] : codes.value()) errors[id] = code;
  } else {
    for (const TopicPartition& id : ids) errors[id] = whole;
  }
  const bool clean = std::all_of(errors.begin(), errors.end(),
                                 [](const auto& each) { return each.second == ErrorCode::kNone; });
  if (whole != ErrorCode::kNone) {
    streams.out << "\nError: " << sentence(whole, std::nullopt) << '\n';
  } else if (!clean) {
    streams.out << "\nError: Encountered some partition-level error, see the follow-up details.\n";
  } else {
    streams.out << "Request succeeded for deleting offsets from group " << escape_text(name)
                << ".\n";
  }
  errors.insert(missing_topics.begin(), missing_topics.end());
  print_errors(errors, streams);
  return whole == ErrorCode::kNone && missing_topics.empty() ? Result<void>() : said_already();
}

}  // namespace barnabas::cli::kafka_tools
