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
  TRY(given.begin(/*changes=*/true));
  TRY(client::parse_throttle(throttle, options.throttle));
  TRY(client::parse_move(options));
  const client::Patience patience = client::real_patience();
  TRY_ASSIGN(const auto moved,
             client::move_partitions({call.controllers, patience, call.timeout}, options));
  return respond(client::moves_json(options.choice.topic, moved.moves.size(),
                                    options.cancel ? "cancelled" : "moving"),
                 {}, moved.problems);
}

CommandResponse balance_plan(Call& call, CommandOptions& given) {
  TRY(given.begin(/*changes=*/false));
  const client::Patience patience = client::real_patience();
  TRY_ASSIGN(const auto plan, client::plan_balance({call.controllers, patience, call.timeout}));
  return respond(client::message_json(plan),
                 {client::in_progress_note(plan), client::uneven_note(plan)});
}

CommandResponse balance(Call& call, CommandOptions& given) {
  const auto rate = given.text("--throttle");
  const bool cancel = given.flag("--cancel");
  given.exclude("--cancel", "--throttle");
  TRY(given.begin(/*changes=*/true));
  std::optional<int64_t> throttle;
  TRY(client::parse_throttle(rate, throttle));
  const client::Patience patience = client::real_patience();
  const client::MoveRequests requests(call.controllers, patience, call.timeout);
  if (cancel) {
    TRY_ASSIGN(const auto cancelled, client::cancel_all_moves(requests));
    return respond(client::cancelled_json(cancelled), {}, cancelled.problems);
  }
  TRY_ASSIGN(const proto::PlanBalanceAnswer plan, client::plan_balance(requests));
  if (plan.moves().empty() && plan.moves_in_progress() == 0) {
    return respond(client::message_json(plan));
  }
  TRY_ASSIGN(const auto started, client::start_balance(requests, plan, throttle));
  return respond(client::message_json(plan),
                 {client::in_progress_note(plan), client::kBalanceStarted}, started.problems);
}

int32_t read_node(CommandOptions& given) {
  given.required_text("node");
  return static_cast<int32_t>(given.number("node", 0, INT32_MAX).value_or(0));
}

template <bool kUndo>
CommandResponse node_drain(Call& call, CommandOptions& given) {
  const int32_t node = read_node(given);
  TRY(given.begin(/*changes=*/true));
  TRY_ASSIGN(const auto leaders,
             client::drain_broker(call.controllers, node, kUndo,
                                  absl::StrCat(kUndo ? "undrain node " : "drain node ", node)));
  return respond({{"node", node}, {"draining", !kUndo}, {"leaders", leaders}});
}

CommandResponse node_may_restart(Call& call, CommandOptions& given) {
  proto::AdminRequest request;
  request.mutable_may_restart()->set_id(read_node(given));
  TRY(given.begin(/*changes=*/false));
  TRY_ASSIGN(const auto answer,
             call.controllers.call(std::move(request), "check whether the node may restart"));
  return respond(client::message_json(answer.may_restart()));
}

CommandResponse node_decommission(Call& call, CommandOptions& given) {
  proto::DecommissionBrokersRequest asked;
  asked.add_brokers(read_node(given));
  asked.set_cancel(given.flag("--cancel"));
  asked.set_validate_only(given.flag("--dry-run"));
  const auto rate = given.text("--throttle");
  given.exclude("--cancel", "--dry-run");
  given.exclude("--cancel", "--throttle");
  TRY(given.begin(/*changes=*/!asked.validate_only()));
  std::optional<int64_t> throttle;
  TRY(client::parse_throttle(rate, throttle));
  if (throttle.has_value()) asked.set_throttle(*throttle);
  const client::Patience patience = client::real_patience();
  TRY_ASSIGN(const auto answer, client::decommission_brokers(
                                    {call.controllers, patience, call.timeout}, asked,
                                    absl::StrCat(asked.cancel() ? "cancel the decommission of node "
                                                                : "decommission node ",
                                                 asked.brokers(0))));
  return respond({{"replicas", answer.replicas()}, {"bytes", answer.bytes()}});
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
