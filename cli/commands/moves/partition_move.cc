// barnabas partition move, barnabas partition moves.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cli/commands/moves/move_options.h"
#include "cli/commands/moves/move_progress.h"
#include "cli/commands/table.h"
#include "client/operations/moves.h"
#include "client/text/message_json.h"

namespace barnabas::cli {
namespace {

int report_moves(const Output& output, const std::string& topic, size_t count, const char* state) {
  const std::string partitions = counted(static_cast<int64_t>(count), "partition", "partitions");
  return output.succeed(client::moves_json(topic, count, state),
                        absl::StrCat(topic, ": ", partitions, " ", state));
}

int partition_move(const Context& context, const client::PartitionMoveOptions& options,
                   bool no_wait) {
  const Output& output = context.output;
  const client::MoveRequests requests = move_requests(context);
  const auto submitted = client::move_partitions(requests, options);
  if (const int exit = report_refusals(output, submitted); exit != 0) return exit;
  const std::vector<proto::Reassignment>& moves = submitted.value().moves;
  const std::string& topic = options.choice.topic;
  if (options.cancel) return report_moves(output, topic, moves.size(), "cancelled");
  if (no_wait) return report_moves(output, topic, moves.size(), "moving");
  const std::string tried = options.tried();
  auto result = wait_for_moves(context, options.filter(),
                               {tried, "move", "moves", "the same command"}, remaining_moves);
  if (result) result = client::check_arrival(requests, options.choice, moves, tried);
  if (!result) return output.fail(result.error());
  return report_moves(output, topic, moves.size(), "moved");
}

int partition_moves(const Context& context) {
  const Output& output = context.output;
  ASSIGN_OR_FAIL(output, const auto list, move_requests(context).list({}));
  if (output.data()) {
    output.print_data(client::message_json(list), "moves");
    return 0;
  }
  Table table({{"partition"},
               {"from"},
               {"to"},
               {"state"},
               {"size", Align::kRight},
               {"left", Align::kRight},
               {"throttle", Align::kRight},
               {"blocked"}});
  for (const proto::MoveView& move : list.moves()) {
    const std::string name = absl::StrCat(move.topic(), ":", move.partition());
    if (output.quiet) output.out << name << '\n';
    table.add({name, absl::StrJoin(move.from(), ","), absl::StrJoin(move.to(), ","),
               move.queued() ? "queued" : "running", output.size(move.bytes()),
               output.size(move.bytes_left()),
               move.throttle() == 0 ? "" : output.size(move.throttle()) + "/s", move.blocked()});
  }
  if (list.moves().empty()) {
    output.note("no partition is being moved");
  } else if (!output.quiet) {
    output.print(table);
  }
  for (const proto::DecommissionView& view : list.decommissioning()) {
    output.note(absl::StrCat("node ", view.broker(), " is being decommissioned: ",
                             counted(view.replicas_left(), "replica", "replicas"), " left"));
    for (const std::string& reason : view.blocked()) output.note("  " + reason);
  }
  return 0;
}

}  // namespace

void define_partition_move(Command& command) {
  auto& options = command.store<client::PartitionMoveOptions>();
  command.option("topic", options.word, "TOPIC, or TOPIC:PARTITION,...").required();
  command.option("--to", options.to,
                 "New replicas, such as 4,5,6; rotated from one partition to the next");
  command
      .option("-r,--replication-factor", options.factor,
              "Add or remove replicas until there are this many")
      .range(1, int32_t{INT16_MAX});
  const MoveOptions& moving = move_options(command, "Return to the replicas from before the move");
  command.validate([&](const Input&) {
    options.cancel = moving.cancel;
    options.throttle = moving.throttle;
    return client::parse_move(options);
  });
  command.run = [&](const Context& context) {
    return partition_move(context, options, moving.no_wait);
  };
}

void define_partition_moves(Command& command) {
  command.watchable = true;
  command.run = partition_moves;
}

}  // namespace barnabas::cli
