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

absl::StatusOr<ResetInputs> reset_inputs(const Arguments& arguments) {
  ResetInputs inputs;
  if (const auto file = arguments.value("from-file")) {
    ASSIGN_OR_RETURN(inputs.file, read_reset_plan(*file));
  }
  ASSIGN_OR_RETURN(inputs.time, reset_time_of(arguments));
  return inputs;
}

// Adds the partitions that `known` lacks.
absl::Status look_up_offsets(WireCluster& cluster, std::vector<TopicPartition> ids, int64_t when,
                             std::map<TopicPartition, OffsetAnswer>& known) {
  std::erase_if(ids, [&](const TopicPartition& id) { return known.contains(id); });
  if (ids.empty()) return absl::OkStatus();
  auto found = list_offsets(cluster, ids, when);
  if (found.ok()) known.merge(*found);
  return found.status();
}

absl::StatusOr<Offsets> wanted_offsets(WireCluster& cluster, const Arguments& arguments,
                                       const Group& group, std::vector<TopicPartition> ids,
                                       ResetInputs& inputs, Streams streams) {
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
  RETURN_IF_ERROR(look_up_offsets(cluster, ids, kEarliest, inputs.first));
  RETURN_IF_ERROR(look_up_offsets(cluster, ids, kLatest, inputs.last));
  if (inputs.time.has_value()) {
    RETURN_IF_ERROR(look_up_offsets(cluster, ids, *inputs.time, inputs.at_time));
  }
  std::map<TopicPartition, client::NewOffset> resolved;
  for (const TopicPartition& id : ids) {
    client::KnownOffsets known{.start = inputs.first.at(id).offset,
                               .end = inputs.last.at(id).offset};
    if (inputs.time.has_value()) {
      known.at_time = inputs.at_time.at(id).offset;
      if (known.at_time < 0) print_fallback_to_end(id, streams.out);
    }
    ASSIGN_OR_RETURN(client::Position position, reset_position_of(arguments, inputs.time));
    if (inputs.file.has_value()) position = {client::Position::Kind::kOffset, from_file.at(id)};
    if (group.committed.contains(id)) {
      known.current = group.committed.at(id).offset;
    } else if (arguments.has("shift-by")) {
      return absl::FailedPreconditionError(
          absl::StrCat("Cannot shift offset for partition ", id.topic, "-", id.partition,
                       " since there is no current committed offset"));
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
  const auto line = [&](std::string_view topic, std::string_view index, std::string_view status) {
    streams.out << pad(topic, width) << ' ' << pad(index, 10) << ' ' << pad(status, 15) << '\n';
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
absl::Status add_named_partitions(WireCluster& cluster, const std::string& word,
                                  std::vector<TopicPartition>& out) {
  const std::vector<std::string> parts = absl::StrSplit(word, absl::MaxSplits(':', 1));
  if (parts.size() < 2) {
    ASSIGN_OR_RETURN(const auto all, partitions_of(cluster, word));
    out.insert(out.end(), all.begin(), all.end());
    return absl::OkStatus();
  }
  for (const absl::string_view piece : absl::StrSplit(absl::StripSuffix(parts[1], ","), ',')) {
    int32_t index = 0;
    if (!absl::SimpleAtoi(piece, &index)) {
      return absl::InvalidArgumentError(
          absl::StrCat("Invalid partition number '", piece, "' in ", word));
    }
    out.push_back({parts[0], index});
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<TopicPartition>> meant_partitions(WireCluster& cluster,
                                                             const Arguments& arguments,
                                                             const char* flag) {
  std::vector<TopicPartition> out;
  for (const std::string& word : arguments.values(flag)) {
    RETURN_IF_ERROR(add_named_partitions(cluster, word, out));
  }
  return out;
}

absl::StatusOr<std::optional<int64_t>> reset_time_of(const Arguments& arguments) {
  if (const auto text = arguments.value("to-datetime")) {
    absl::Time time;
    std::string error;
    // Without a zone it is UTC, as in Kafka.
    if (!absl::ParseTime("%Y-%m-%dT%H:%M:%E*S%Ez", *text, &time, &error) &&
        !absl::ParseTime("%Y-%m-%dT%H:%M:%E*S", *text, &time, &error)) {
      return absl::InvalidArgumentError(
          absl::StrCat(*text, " is not YYYY-MM-DDTHH:mm:SS.sss: ", error));
    }
    return std::max<int64_t>(0, absl::ToUnixMillis(time));
  }
  if (!arguments.has("by-duration")) return std::nullopt;
  ASSIGN_OR_RETURN(const auto duration, parse_iso_duration(arguments.value_or("by-duration", "")));
  return std::max<int64_t>(0, absl::ToUnixMillis(absl::Now()) - duration.count());
}

absl::StatusOr<client::Position> reset_position_of(const Arguments& arguments,
                                                   std::optional<int64_t> time) {
  using client::Position;
  if (time.has_value()) return Position{Position::Kind::kTime, *time};
  if (arguments.has("to-latest")) return Position{Position::Kind::kEnd};
  if (arguments.has("to-current")) return Position{Position::Kind::kShift, 0};
  if (arguments.has("to-offset")) {
    ASSIGN_OR_RETURN(const int64_t offset, arguments.number("to-offset"));
    return Position{Position::Kind::kOffset, offset};
  }
  if (arguments.has("shift-by")) {
    ASSIGN_OR_RETURN(const int64_t by, arguments.number("shift-by"));
    return Position{Position::Kind::kShift, by};
  }
  return Position{Position::Kind::kStart};
}

absl::StatusOr<Offsets> plan_offsets(WireCluster& cluster, const Arguments& arguments,
                                     const Group& group, std::vector<TopicPartition> ids,
                                     Streams streams) {
  ASSIGN_OR_RETURN(auto inputs, reset_inputs(arguments));
  return wanted_offsets(cluster, arguments, group, std::move(ids), inputs, streams);
}

absl::Status reset_offsets(WireCluster& cluster, const Arguments& arguments, Streams streams) {
  ASSIGN_OR_RETURN(const auto names, meant_groups(cluster, arguments));
  std::vector<TopicPartition> named;
  if (arguments.count({"from-file", "all-topics"}) == 0) {
    ASSIGN_OR_RETURN(named, meant_partitions(cluster, arguments));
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

absl::Status reset_groups(WireCluster& cluster, const Arguments& arguments,
                          const std::vector<std::string>& names, const ResetSteps& steps,
                          Streams streams) {
  ASSIGN_OR_RETURN(auto inputs, reset_inputs(arguments));
  // With --export, stdout holds the CSV and nothing else.
  const Streams remarks{streams.in, arguments.has("export") ? streams.err : streams.out,
                        streams.err};
  std::map<std::string, Offsets> outcome;
  bool lacks_plan = false;
  const auto reset = [&](const Group& group) {
    Offsets& offsets = outcome[group.name];  // Kafka's tool prints the titles even if it is empty
    // A group that does not exist yet comes into being by its first offsets.
    if (group.state != "Empty" && group.exists()) {
      remarks.out << "\nError: Assignments can only be reset if the group '"
                  << escape_text(group.name) << "' is inactive, but the current state is "
                  << group.state << ".\n";
      return absl::OkStatus();
    }
    ASSIGN_OR_RETURN(auto ids, steps.partitions(group));
    ASSIGN_OR_RETURN(offsets,
                     wanted_offsets(cluster, arguments, group, std::move(ids), inputs, remarks));
    if (offsets.empty() && arguments.has("from-file")) {
      remarks.out << "\nError: No reset plan for group " << escape_text(group.name) << " found\n";
      lacks_plan = true;
      return absl::OkStatus();
    }
    if (!arguments.has("execute")) return absl::OkStatus();
    if (!offsets.empty()) RETURN_IF_ERROR(commit_offsets(cluster, group, offsets));
    return steps.committed ? steps.committed(group) : absl::OkStatus();
  };
  absl::Status status =
      visit_groups(cluster, names, /*with_offsets=*/true, [&](const std::vector<Group>& groups) {
        for (const Group& group : groups) {
          RETURN_IF_ERROR(reset(group));
        }
        return absl::OkStatus();
      });
  if (!status.ok()) return status;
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
  return lacks_plan ? said_already() : absl::OkStatus();
}

absl::Status delete_group_offsets(WireCluster& cluster, const std::string& name,
                                  const std::vector<std::string>& topics, Streams streams) {
  std::vector<TopicPartition> ids;
  Errors missing_topics;
  for (const std::string& word : topics) {
    absl::Status status = add_named_partitions(cluster, word, ids);
    if (status.ok()) continue;
    const auto topic = cluster.pool().topics().find(word);
    if (topic == cluster.pool().topics().end() || topic->second.code == ErrorCode::kNone)
      return status;
    missing_topics[{word, -1}] = topic->second.code;
  }
  const auto codes = cluster.delete_offsets(name, {ids.begin(), ids.end()});
  const auto whole = codes.has_value() ? ErrorCode::kNone : codes.error().error_code;
  if (!codes && whole == ErrorCode::kNone) return status_of(codes.error());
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
  return whole == ErrorCode::kNone && missing_topics.empty() ? absl::OkStatus() : said_already();
}

}  // namespace barnabas::cli::kafka_tools
