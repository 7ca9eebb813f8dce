// barnabas node decommission.

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cli/commands/moves/move_options.h"
#include "cli/commands/moves/move_progress.h"
#include "cli/commands/table.h"
#include "cli/output/duration.h"
#include "cli/output/json_text.h"
#include "client/operations/nodes.h"

namespace barnabas::cli {
namespace {

struct DecommissionOptions {
  std::vector<std::string> words;
  std::vector<int32_t> brokers;
  bool dry_run = false;
  bool yes = false;
};

Result<Remaining> remaining_replicas(const proto::ListReassignmentsAnswer& list,
                                     const std::vector<int32_t>& brokers,
                                     const std::string& tried) {
  Remaining left{.done = true};
  for (const int32_t broker : brokers) {
    if (absl::c_linear_search(list.decommissioned(), broker)) continue;
    const auto view = absl::c_find_if(list.decommissioning(),
                                      [&](const auto& one) { return one.broker() == broker; });
    if (view == list.decommissioning().end()) {
      return Problem{ExitCode::kFailed, tried,
                     absl::StrCat("broker ", broker, " is no longer being decommissioned"),
                     "the decommission was cancelled, or a new broker has taken the ID",
                     "barnabas node list"};
    }
    left.done = false;
    left.count += view->replicas_left();
    left.bytes += view->bytes_left();
    if (!view->blocked().empty()) left.blocked = view->blocked(0);
  }
  return left;
}

// `state` is a stable word for programs, and `text` completes "node 3 ...".
int report_decommission(const Output& output, const std::vector<int32_t>& brokers,
                        const proto::DecommissionBrokersAnswer& answer, const char* state,
                        const char* text) {
  if (output.data()) {
    output.print_data(Json{{"nodes", brokers},
                           {"state", state},
                           {"replicas", answer.replicas()},
                           {"bytes", answer.bytes()}});
  } else if (!output.quiet) {
    for (const int32_t broker : brokers) output.out << "node " << broker << ' ' << text << '\n';
  }
  return 0;
}

int decommission(const Context& context, const DecommissionOptions& options,
                 const MoveOptions& moving) {
  const Output& output = context.output;
  const std::string ids = absl::StrJoin(options.brokers, " ");
  const std::string tried =
      absl::StrCat(moving.cancel ? "cancel the decommission of node " : "decommission node ", ids);
  proto::DecommissionBrokersRequest asked;
  asked.mutable_brokers()->Add(options.brokers.begin(), options.brokers.end());
  asked.set_cancel(moving.cancel);
  asked.set_validate_only(options.dry_run);
  if (moving.throttle.has_value()) asked.set_throttle(*moving.throttle);
  ASSIGN_OR_FAIL(output, const proto::DecommissionBrokersAnswer answer,
                 client::decommission_brokers(move_requests(context), asked, tried));
  const auto report = [&](const char* state, const char* text) {
    return report_decommission(output, options.brokers, answer, state, text);
  };
  if (moving.cancel) return report("cancelled", "stays in the cluster");
  if (answer.replicas() > 0) {
    output.note(absl::StrCat(counted(answer.replicas(), "replica", "replicas"), " and ",
                             size_text(static_cast<uint64_t>(answer.bytes())), " to move"));
  }
  if (options.dry_run) return report("possible", "can be decommissioned");
  if (moving.no_wait) return report("decommissioning", "is being decommissioned");
  const Waiting waiting{tried, "replica", "replicas", "barnabas node decommission " + ids};
  const auto result = wait_for_moves(context, {}, waiting, [&](const auto& list) {
    return remaining_replicas(list, options.brokers, tried);
  });
  TRY_OR_FAIL(output, result);
  return report("decommissioned", "is decommissioned");
}

}  // namespace

void define_node_decommission(Command& command) {
  auto& options = command.store<DecommissionOptions>();
  command.option("node", options.words, "Broker IDs").required();
  const MoveOptions& moving = move_options(command, "Keep the brokers, and cancel their moves");
  command.option("--dry-run", options.dry_run, "Check that it is possible, and change nothing")
      .excludes("--cancel");
  command.option("-y,--yes", options.yes, "No effect: this command never asks for confirmation");
  command.validate(
      [&](const Input&) { return client::parse_broker_ids(options.words, options.brokers); });
  command.run = [&](const Context& context) { return decommission(context, options, moving); };
}

}  // namespace barnabas::cli
