// barnabas balance.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cli/commands/moves/move_options.h"
#include "cli/commands/moves/move_progress.h"
#include "cli/commands/moves/move_requests.h"
#include "cli/commands/table.h"
#include "cli/framework/confirm.h"
#include "cli/output/duration.h"
#include "cli/output/json_text.h"
#include "cli/output/message_json.h"

namespace barnabas::cli {
namespace {

struct BalanceOptions {
  bool plan_only = false;
  bool yes = false;
};

std::string before_and_after(const std::string& before, const std::string& after) {
  return before == after ? before : absl::StrCat(before, " -> ", after);
}

void print_plan(const Output& output, const proto::PlanBalanceAnswer& plan) {
  if (output.data()) return output.print_data(message_json(plan), "moves");
  if (output.quiet) return;
  const auto size = [&](int64_t bytes) {
    return output.wide() ? absl::StrCat(bytes) : size_text(static_cast<uint64_t>(bytes));
  };
  Table brokers({{"broker", Align::kRight},
                 {"rack"},
                 {"replicas", Align::kRight},
                 {"leaders", Align::kRight},
                 {"size", Align::kRight},
                 {"note"}});
  for (const proto::PlannedBroker& broker : plan.brokers()) {
    const proto::BrokerLoad& before = broker.before();
    const proto::BrokerLoad& after = broker.after();
    brokers.add({absl::StrCat(broker.id()), broker.rack(),
                 before_and_after(absl::StrCat(before.replicas()), absl::StrCat(after.replicas())),
                 before_and_after(absl::StrCat(before.leaders()), absl::StrCat(after.leaders())),
                 before_and_after(size(before.bytes()), size(after.bytes())), broker.excluded()});
  }
  output.print(brokers);
  if (plan.moves().empty()) {
    output.out << "nothing to move\n";
    return;
  }
  if (output.wide()) {
    Table moves({{"partition"}, {"from"}, {"to"}});
    for (const proto::Reassignment& move : plan.moves()) {
      moves.add({absl::StrCat(move.topic(), ":", move.partition()),
                 absl::StrJoin(move.expected(), ","), absl::StrJoin(move.replicas(), ",")});
    }
    output.print(moves);
  }
  output.out << "the plan changes " << counted(plan.moves_size(), "partition", "partitions")
             << " and copies " << counted(plan.replicas_to_copy(), "replica", "replicas") << ", "
             << size_text(static_cast<uint64_t>(plan.bytes_to_copy())) << '\n';
}

int cancel_all_moves(const Context& context) {
  const auto list = list_moves(context, {});
  if (!list.ok()) return context.output.fail(list.problem());
  if (!list.value().decommissioning().empty()) {
    const int32_t broker = list.value().decommissioning(0).broker();
    return context.output.fail({ExitCode::kPrecondition, "cancel the moves",
                                absl::StrCat("broker ", broker, " is being decommissioned"),
                                "the controller would plan its moves again",
                                absl::StrCat("barnabas node decommission ", broker, " --cancel")});
  }
  const int exit = submit_moves(context, resubmissions(list.value(), /*cancel=*/true), {});
  if (exit != 0) return exit;
  const int count = list.value().moves_size();
  if (context.output.data()) {
    context.output.print_data(JsonObject().add("cancelled", count).text());
  } else if (!context.output.quiet) {
    context.output.out << "cancelled " << counted(count, "move", "moves") << '\n';
  }
  return 0;
}

int rethrottle_moves(const Context& context, int64_t throttle) {
  const auto list = list_moves(context, {});
  if (!list.ok()) return context.output.fail(list.problem());
  return submit_moves(context, resubmissions(list.value(), /*cancel=*/false), throttle);
}

int balance(const Context& context, const BalanceOptions& options, const MoveOptions& moving) {
  const Output& output = context.output;
  proto::AdminRequest request;
  request.mutable_plan_balance();
  const auto answer = call_when_ready(context, request, "plan a balance");
  if (!answer.ok()) return output.fail(answer.problem());
  const proto::PlanBalanceAnswer& plan = answer.value().plan_balance();
  print_plan(output, plan);
  if (plan.moves_in_progress() > 0) {
    output.note(absl::StrCat(counted(plan.moves_in_progress(), "move is", "moves are"),
                             " in progress, and counted as done"));
  }
  if (options.plan_only || (plan.moves().empty() && plan.moves_in_progress() == 0)) return 0;
  if (!plan.moves().empty() && !options.yes) {
    if (auto refusal = confirm(output, "balance the cluster")) {
      refusal->cause = "a balance copies data between brokers, so it needs confirmation";
      return output.fail(*refusal);
    }
  }
  int exit = 0;
  if (moving.throttle.has_value() && plan.moves_in_progress() > 0) {
    exit = rethrottle_moves(context, *moving.throttle);
  }
  if (exit == 0) {
    exit = submit_moves(context, {plan.moves().begin(), plan.moves().end()}, moving.throttle);
  }
  if (exit != 0) return exit;
  output.note("the controller carries out the moves; barnabas partition moves shows them");
  if (moving.no_wait) return 0;
  const Waiting waiting{"finish the balance", "move", "moves", "barnabas balance"};
  if (const auto problem = wait_for_moves(context, {}, waiting, remaining_moves)) {
    return output.fail(*problem);
  }
  if (!output.data() && !output.quiet) output.out << "no moves are left\n";
  return 0;
}

}  // namespace

void define_balance(Command& command) {
  auto& options = command.store<BalanceOptions>();
  const MoveOptions& moving = move_options(command, "Cancel all queued and running moves");
  command.option("--plan", options.plan_only, "Show the plan and change nothing")
      .excludes("--cancel");
  command.option("-y,--yes", options.yes, "Do not ask for confirmation");
  command.run = [&](const Context& context) {
    return moving.cancel ? cancel_all_moves(context) : balance(context, options, moving);
  };
}

}  // namespace barnabas::cli
