// The console's commands that move replicas and take nodes out of service.

#include <absl/strings/str_cat.h>

#include "client/admin_grpc.h"
#include "client/operations/moves.h"
#include "client/operations/nodes.h"
#include "client/text/message_json.h"
#include "console/api/commands.h"

namespace barnabas::console {
namespace {

CommandResponse partition_move(Call& call, CommandOptions& given) {
  client::PartitionMoveOptions options;
  options.word = given.required_text("topic");
  options.to = given.text("--to");
  options.factor = given.number("--replication-factor", 1, INT16_MAX);
  const auto throttle = given.text("--throttle");
  options.cancel = given.flag("--cancel");
  given.exclude("--cancel", "--throttle");
  if (auto problem = given.begin(/*changes=*/true)) return *problem;
  if (auto problem = client::parse_throttle(throttle, options.throttle)) return *problem;
  if (auto problem = client::parse_move(options)) return *problem;
  const client::Patience patience = client::real_patience();
  const auto moved = client::move_partitions({call.controllers, patience, call.timeout}, options);
  if (!moved.ok()) return moved.problem();
  return respond(client::moves_json(options.choice.topic, moved.value().moves.size(),
                                    options.cancel ? "cancelled" : "moving"),
                 {}, moved.value().problems);
}

CommandResponse balance_plan(Call& call, CommandOptions& given) {
  if (auto problem = given.begin(/*changes=*/false)) return *problem;
  const client::Patience patience = client::real_patience();
  const auto plan = client::plan_balance({call.controllers, patience, call.timeout});
  if (!plan.ok()) return plan.problem();
  return respond(client::message_json(plan.value()),
                 {client::in_progress_note(plan.value()), client::uneven_note(plan.value())});
}

CommandResponse balance(Call& call, CommandOptions& given) {
  const auto rate = given.text("--throttle");
  const bool cancel = given.flag("--cancel");
  given.exclude("--cancel", "--throttle");
  if (auto problem = given.begin(/*changes=*/true)) return *problem;
  std::optional<int64_t> throttle;
  if (auto problem = client::parse_throttle(rate, throttle)) return *problem;
  const client::Patience patience = client::real_patience();
  const client::MoveRequests requests(call.controllers, patience, call.timeout);
  if (cancel) {
    const auto cancelled = client::cancel_all_moves(requests);
    if (!cancelled.ok()) return cancelled.problem();
    return respond(client::cancelled_json(cancelled.value()), {}, cancelled.value().problems);
  }
  const auto planned = client::plan_balance(requests);
  if (!planned.ok()) return planned.problem();
  const proto::PlanBalanceAnswer& plan = planned.value();
  if (plan.moves().empty() && plan.moves_in_progress() == 0) {
    return respond(client::message_json(plan));
  }
  const auto started = client::start_balance(requests, plan, throttle);
  if (!started.ok()) return started.problem();
  return respond(client::message_json(plan),
                 {client::in_progress_note(plan), client::kBalanceStarted},
                 started.value().problems);
}

int32_t read_node(CommandOptions& given) {
  given.required_text("node");
  return static_cast<int32_t>(given.number("node", 0, INT32_MAX).value_or(0));
}

template <bool kUndo>
CommandResponse node_drain(Call& call, CommandOptions& given) {
  const int32_t node = read_node(given);
  if (auto problem = given.begin(/*changes=*/true)) return *problem;
  const auto leaders = client::drain_broker(
      call.controllers, node, kUndo, absl::StrCat(kUndo ? "undrain node " : "drain node ", node));
  if (!leaders.ok()) return leaders.problem();
  return respond({{"node", node}, {"draining", !kUndo}, {"leaders", leaders.value()}});
}

CommandResponse node_may_restart(Call& call, CommandOptions& given) {
  proto::AdminRequest request;
  request.mutable_may_restart()->set_id(read_node(given));
  if (auto problem = given.begin(/*changes=*/false)) return *problem;
  const auto answer =
      call.controllers.call(std::move(request), "check whether the node may restart");
  if (!answer.ok()) return answer.problem();
  return respond(client::message_json(answer.value().may_restart()));
}

CommandResponse node_decommission(Call& call, CommandOptions& given) {
  proto::DecommissionBrokersRequest asked;
  asked.add_brokers(read_node(given));
  asked.set_cancel(given.flag("--cancel"));
  asked.set_validate_only(given.flag("--dry-run"));
  const auto rate = given.text("--throttle");
  given.exclude("--cancel", "--dry-run");
  given.exclude("--cancel", "--throttle");
  if (auto problem = given.begin(/*changes=*/!asked.validate_only())) return *problem;
  std::optional<int64_t> throttle;
  if (auto problem = client::parse_throttle(rate, throttle)) return *problem;
  if (throttle.has_value()) asked.set_throttle(*throttle);
  const client::Patience patience = client::real_patience();
  const auto answer = client::decommission_brokers(
      {call.controllers, patience, call.timeout}, asked,
      absl::StrCat(asked.cancel() ? "cancel the decommission of node " : "decommission node ",
                   asked.brokers(0)));
  if (!answer.ok()) return answer.problem();
  return respond({{"replicas", answer.value().replicas()}, {"bytes", answer.value().bytes()}});
}

constexpr AllowedCommand kPlacementCommands[] = {
    {"partition move", partition_move},
    {"balance --plan", balance_plan},
    {"balance", balance},
    {"node drain", node_drain<false>},
    {"node undrain", node_drain<true>},
    {"node may-restart", node_may_restart},
    {"node decommission", node_decommission},
};

}  // namespace

std::span<const AllowedCommand> placement_commands() { return kPlacementCommands; }

}  // namespace barnabas::console
