// barnabas balance.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cli/commands/moves/disk_moves.h"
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
  bool disks = false;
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
  ASSIGN_OR_FAIL(output, const proto::PlanBalanceAnswer plan,
                 client::plan_balance(move_requests(context)));
  print_plan(output, plan);
  if (plan.moves_in_progress() > 0) output.note(client::in_progress_note(plan));
  if (const std::string note = client::uneven_note(plan); !note.empty()) output.note(note);
  if (options.plan_only || (plan.moves().empty() && plan.moves_in_progress() == 0)) return 0;
  if (!plan.moves().empty() && !options.yes) {
    if (auto confirmed = confirm(output, "balance the cluster"); !confirmed) {
      confirmed.error().cause = "a balance copies data between brokers, so it needs confirmation";
      return output.fail(confirmed.error());
    }
  }
  const auto started = client::start_balance(move_requests(context), plan, moving.throttle);
  if (const int exit = report_refusals(output, started); exit != 0) return exit;
  output.note(client::kBalanceStarted);
  if (moving.no_wait) return 0;
  const Waiting waiting{"finish the balance", "move", "moves", "barnabas balance"};
  TRY_OR_FAIL(output, wait_for_moves(context, {}, waiting, remaining_moves));
  if (!output.data() && !output.quiet) output.out << "no moves are left\n";
  return 0;
}

// `all` adds the moves under way to those that are `planned`.
void print_disk_plan(const Output& output, const std::vector<BrokerDisks>& brokers,
                     const DiskMoves& planned, const DiskMoves& all) {
  if (output.data()) {
    return output.print_data(Json{{"moves", disk_moves_json(planned)},
                                  {"moves_in_progress", all.size() - planned.size()}},
                             "moves");
  }
  if (output.quiet) return;
  Table table({{"broker", Align::kRight},
               {"state"},
               {"replicas", Align::kRight},
               {"data", Align::kRight},
               {"path"}});
  for (const BrokerDisks& disks : brokers) {
    for (const LogDirectory& one : disks.directories) {
      int64_t replicas = std::ssize(one.replicas), bytes = one.replica_bytes();
      for (const DiskMove& move : all) {
        if (move.broker != disks.broker || (move.from != one.path && move.to != one.path)) continue;
        const int sign = move.to == one.path ? 1 : -1;
        replicas += sign;
        bytes += sign * move.bytes;
      }
      table.add({absl::StrCat(disks.broker), state_of(one),
                 before_and_after(absl::StrCat(one.replicas.size()), absl::StrCat(replicas)),
                 before_and_after(output.size(one.replica_bytes()), output.size(bytes)), one.path});
    }
  }
  output.print(table);
  if (output.wide() && !planned.empty()) {
    Table moves({{"broker", Align::kRight}, {"partition"}, {"from"}, {"to"}});
    for (const DiskMove& move : planned) {
      moves.add({absl::StrCat(move.broker), replica_name(move.replica), move.from, move.to});
    }
    output.print(moves);
  }
  output.out << (planned.empty() ? "nothing to move"
                                 : "the plan copies " + disk_moves_text(planned))
             << '\n';
}

int balance_disks(const Context& context, const BalanceOptions& options,
                  const MoveOptions& moving) {
  const Output& output = context.output;
  ASSIGN_OR_FAIL(output, const auto brokers, describe_disks(context));
  DiskMoves planned, all;
  for (const BrokerDisks& disks : brokers) {
    for (const DiskMove& move : moves_under_way(disks)) all.push_back(move);
    if (moving.cancel) continue;
    ASSIGN_OR_FAIL(output, const auto reserve, disk_reserve(context, disks.broker));
    for (const DiskMove& move : plan_disk_balance(disks, reserve)) {
      planned.push_back(move);
      all.push_back(move);
    }
  }
  if (moving.cancel) {
    TRY_OR_FAIL(output, cancel_disk_moves(context, all));
    return report_disk_moves(output, all, moving);
  }
  print_disk_plan(output, brokers, planned, all);
  if (const int64_t earlier = std::ssize(all) - std::ssize(planned); earlier > 0) {
    output.note(counted(earlier, "move is", "moves are") + " already under way");
  }
  if (options.plan_only) return 0;
  if (!planned.empty() && !options.yes) {
    if (auto confirmed = confirm(output, "balance the disks"); !confirmed) {
      confirmed.error().cause = "a balance copies data between disks, so it needs confirmation";
      return output.fail(confirmed.error());
    }
  }
  for (const BrokerDisks& disks : brokers) {
    TRY_OR_FAIL(output, throttle_disks(context, disks.broker, moving));
  }
  TRY_OR_FAIL(output, run_disk_moves(context, all, moving));
  if (!output.data() && !all.empty()) report_disk_moves(output, all, moving);
  return 0;
}

}  // namespace

void define_balance(Command& command) {
  auto& options = command.store<BalanceOptions>();
  const MoveOptions& moving = move_options(command, "Cancel all queued and running moves");
  command.option("--plan", options.plan_only, "Show the plan and change nothing")
      .excludes("--cancel");
  command.option("-y,--yes", options.yes, "Do not ask for confirmation");
  command.option("--disks", options.disks,
                 "Even out the log directories within each broker instead");
  command.timeout_per_request = true;
  command.run = [&](const Context& context) {
    if (options.disks) return balance_disks(context, options, moving);
    return moving.cancel ? cancel_all_moves(context) : balance(context, options, moving);
  };
}

}  // namespace barnabas::cli
