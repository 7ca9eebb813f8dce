// barnabas balance.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cli/commands/moves/move_options.h"
#include "cli/commands/moves/move_progress.h"
#include "cli/commands/table.h"
#include "cli/framework/confirm.h"
#include "cli/output/duration.h"
#include "client/operations/moves.h"
#include "client/text/message_json.h"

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
  if (output.data()) return output.print_data(client::message_json(plan), "moves");
  if (output.quiet) return;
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
                 before_and_after(output.size(before.bytes()), output.size(after.bytes())),
                 broker.excluded()});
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
  const auto cancelled = client::cancel_all_moves(move_requests(context));
  if (const int exit = report_refusals(context.output, cancelled); exit != 0) return exit;
  const auto count = static_cast<int64_t>(cancelled.value().moves.size());
  return context.output.succeed(client::cancelled_json(cancelled.value()),
                                "cancelled " + counted(count, "move", "moves"));
}

int balance(const Context& context, const BalanceOptions& options, const MoveOptions& moving) {
  const Output& output = context.output;
  const auto answer = client::plan_balance(move_requests(context));
  if (!answer.ok()) return output.fail(answer.problem());
  const proto::PlanBalanceAnswer& plan = answer.value();
  print_plan(output, plan);
  if (plan.moves_in_progress() > 0) output.note(client::in_progress_note(plan));
  if (const std::string note = client::uneven_note(plan); !note.empty()) output.note(note);
  if (options.plan_only || (plan.moves().empty() && plan.moves_in_progress() == 0)) return 0;
  if (!plan.moves().empty() && !options.yes) {
    if (auto refusal = confirm(output, "balance the cluster")) {
      refusal->cause = "a balance copies data between brokers, so it needs confirmation";
      return output.fail(*refusal);
    }
  }
  const auto started = client::start_balance(move_requests(context), plan, moving.throttle);
  if (const int exit = report_refusals(output, started); exit != 0) return exit;
  output.note(client::kBalanceStarted);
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
