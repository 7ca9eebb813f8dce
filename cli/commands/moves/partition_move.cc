// barnabas partition move, barnabas partition moves.

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>

#include "cli/commands/moves/move_options.h"
#include "cli/commands/moves/move_progress.h"
#include "cli/commands/moves/move_requests.h"
#include "cli/commands/moves/replication_factor.h"
#include "cli/commands/table.h"
#include "cli/output/duration.h"
#include "cli/output/json_text.h"
#include "cli/output/message_json.h"

namespace barnabas::cli {
namespace {

struct PartitionMoveOptions {
  std::string word;
  TopicChoice choice;
  std::optional<std::string> to;
  std::vector<int32_t> brokers;
  std::optional<int32_t> factor;
};

Result<std::vector<proto::PartitionView>> chosen_partitions(const Context& context,
                                                            const TopicChoice& choice,
                                                            const std::string& tried) {
  proto::AdminRequest request;
  request.mutable_describe_topics()->add_names(choice.topic);
  request.mutable_describe_topics()->set_partitions(true);
  const auto answer = call_when_ready(context, request, tried);
  if (!answer.ok()) return answer.problem();
  const proto::TopicView& topic = answer.value().describe_topics().topics(0);
  if (topic.error().code() != 0) {
    return problem_of(topic.error().code(), topic.error().message(), tried, choice.topic);
  }
  std::vector<proto::PartitionView> out;
  if (choice.partitions.empty()) out.assign(topic.partitions().begin(), topic.partitions().end());
  for (const int32_t index : std::set(choice.partitions.begin(), choice.partitions.end())) {
    if (index < 0 || index >= topic.partitions_size()) {
      return Problem{ExitCode::kNotFound, tried,
                     absl::StrCat("topic ", choice.topic, " has no partition ", index),
                     absl::StrCat("it has the partitions 0 to ", topic.partitions_size() - 1),
                     absl::StrCat("barnabas topic describe ", choice.topic)};
    }
    out.push_back(topic.partitions(index));
  }
  return out;
}

Result<std::vector<proto::Reassignment>> requested_moves(
    const Context& context, const PartitionMoveOptions& options,
    const std::vector<proto::PartitionView>& partitions, const std::string& tried) {
  std::vector<std::vector<int32_t>> targets;
  if (options.factor.has_value()) {
    proto::AdminRequest request;
    request.mutable_describe_cluster();
    const auto cluster = call_when_ready(context, request, tried);
    if (!cluster.ok()) return cluster.problem();
    auto chosen = with_replication_factor(partitions, cluster.value().describe_cluster(),
                                          static_cast<size_t>(*options.factor));
    if (!chosen.has_value()) {
      return Problem{ExitCode::kPrecondition, tried,
                     absl::StrCat("too few brokers can take replicas for replication factor ",
                                  *options.factor),
                     "brokers are missing, stopped, full or being decommissioned",
                     "barnabas node list"};
    }
    targets = *std::move(chosen);
  }
  // The list is rotated from one partition to the next, which spreads the preferred leaders.
  for (std::vector<int32_t> next = options.brokers; targets.size() < partitions.size();) {
    targets.push_back(next);
    std::rotate(next.begin(), next.begin() + 1, next.end());
  }
  std::vector<proto::Reassignment> out(partitions.size());
  for (size_t i = 0; i < out.size(); ++i) {
    out[i].set_topic(options.choice.topic);
    out[i].set_partition(partitions[i].index());
    out[i].mutable_replicas()->Add(targets[i].begin(), targets[i].end());
  }
  return out;
}

// A move can end because it was cancelled or replaced.
std::optional<Problem> check_arrival(const Context& context, const TopicChoice& choice,
                                     const std::vector<proto::Reassignment>& moves,
                                     const std::string& tried) {
  const auto partitions = chosen_partitions(context, choice, tried);
  if (!partitions.ok()) return partitions.problem();
  for (size_t i = 0; i < std::min(moves.size(), partitions.value().size()); ++i) {
    const auto& replicas = partitions.value()[i].replicas();
    if (absl::c_equal(replicas, moves[i].replicas())) continue;
    return Problem{ExitCode::kFailed, tried,
                   absl::StrCat("partition ", moves[i].partition(), " is on brokers ",
                                absl::StrJoin(replicas, ",")),
                   "its move was cancelled or replaced", "the same command again"};
  }
  return std::nullopt;
}

int report_moves(const Output& output, const std::string& topic, size_t count, const char* state) {
  if (output.data()) {
    output.print_data(
        JsonObject().add("topic", topic).add("partitions", count).add("state", state).text());
  } else if (!output.quiet) {
    output.out << topic << ": " << counted(static_cast<int64_t>(count), "partition", "partitions")
               << ' ' << state << '\n';
  }
  return 0;
}

int partition_move(const Context& context, const PartitionMoveOptions& options,
                   const MoveOptions& moving) {
  const Output& output = context.output;
  const TopicChoice& choice = options.choice;
  const std::string tried = (moving.cancel ? "cancel the move of " : "move ") + options.word;
  const auto partitions = chosen_partitions(context, choice, tried);
  if (!partitions.ok()) return output.fail(partitions.problem());
  proto::ListReassignmentsRequest filter;
  proto::TopicPartitions& topic = *filter.add_topics();
  topic.set_name(choice.topic);
  topic.mutable_partitions()->Add(choice.partitions.begin(), choice.partitions.end());
  if (moving.cancel) {
    const auto list = list_moves(context, filter);
    if (!list.ok()) return output.fail(list.problem());
    const auto moves = resubmissions(list.value(), /*cancel=*/true);
    const int exit = submit_moves(context, moves, {});
    return exit != 0 ? exit : report_moves(output, choice.topic, moves.size(), "cancelled");
  }
  const auto moves = requested_moves(context, options, partitions.value(), tried);
  if (!moves.ok()) return output.fail(moves.problem());
  if (const int exit = submit_moves(context, moves.value(), moving.throttle); exit != 0)
    return exit;
  if (moving.no_wait) return report_moves(output, choice.topic, moves.value().size(), "moving");
  auto problem = wait_for_moves(context, filter, {tried, "move", "moves", "the same command"},
                                remaining_moves);
  if (!problem.has_value()) problem = check_arrival(context, choice, moves.value(), tried);
  if (problem.has_value()) return output.fail(*problem);
  return report_moves(output, choice.topic, moves.value().size(), "moved");
}

int partition_moves(const Context& context) {
  const Output& output = context.output;
  const auto list = list_moves(context, {});
  if (!list.ok()) return output.fail(list.problem());
  if (output.data()) {
    output.print_data(message_json(list.value()), "moves");
    return 0;
  }
  const auto size = [&](int64_t bytes) {
    return output.wide() ? absl::StrCat(bytes) : size_text(static_cast<uint64_t>(bytes));
  };
  Table table({{"partition"},
               {"from"},
               {"to"},
               {"state"},
               {"size", Align::kRight},
               {"left", Align::kRight},
               {"throttle", Align::kRight},
               {"blocked"}});
  for (const proto::MoveView& move : list.value().moves()) {
    const std::string name = absl::StrCat(move.topic(), ":", move.partition());
    if (output.quiet) output.out << name << '\n';
    table.add({name, absl::StrJoin(move.from(), ","), absl::StrJoin(move.to(), ","),
               move.queued() ? "queued" : "running", size(move.bytes()), size(move.bytes_left()),
               move.throttle() == 0 ? "" : size(move.throttle()) + "/s", move.blocked()});
  }
  if (list.value().moves().empty()) {
    output.note("no partition is being moved");
  } else if (!output.quiet) {
    output.print(table);
  }
  for (const proto::DecommissionView& view : list.value().decommissioning()) {
    output.note(absl::StrCat("node ", view.broker(), " is being decommissioned: ",
                             counted(view.replicas_left(), "replica", "replicas"), " left"));
    for (const std::string& reason : view.blocked()) output.note("  " + reason);
  }
  return 0;
}

}  // namespace

void define_partition_move(Command& command) {
  auto& options = command.store<PartitionMoveOptions>();
  command.option("topic", options.word, "TOPIC, or TOPIC:PARTITION,...").required();
  command.option("--to", options.to,
                 "New replicas, such as 4,5,6; rotated from one partition to the next");
  command
      .option("-r,--replication-factor", options.factor,
              "Add or remove replicas until there are this many")
      .range(1, int32_t{INT16_MAX});
  const MoveOptions& moving = move_options(command, "Return to the replicas from before the move");
  command.validate([&](const Input&) -> std::optional<Problem> {
    const bool chosen[] = {options.to.has_value(), options.factor.has_value(), moving.cancel};
    if (absl::c_count(chosen, true) != 1) {
      return usage_problem("exactly one of --to, --replication-factor and --cancel is needed",
                           "each of them determines the replicas",
                           "barnabas partition move orders:0 --to 4,5,6");
    }
    if (auto problem = parse_choice(options.word, options.choice)) return problem;
    return options.to.has_value() ? parse_broker_ids({*options.to}, options.brokers) : std::nullopt;
  });
  command.run = [&](const Context& context) { return partition_move(context, options, moving); };
}

void define_partition_moves(Command& command) {
  command.watchable = true;
  command.run = partition_moves;
}

}  // namespace barnabas::cli
