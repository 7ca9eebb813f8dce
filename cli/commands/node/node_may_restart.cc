// barnabas node may-restart.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "cli/commands/table.h"
#include "client/text/message_json.h"

namespace barnabas::cli {
namespace {

constexpr Milliseconds kMayRestartPoll{200};

struct MayRestartOptions {
  int32_t node = 0;
  std::string role;
  bool wait = false;
};

void print_verdict(const Output& output, int32_t node, const proto::MayRestartAnswer& verdict) {
  if (output.data()) return output.print_data(client::message_json(verdict), "partitions");
  if (output.quiet) return;
  output.out << escape_text(absl::StrJoin(verdict.roles(), " and ")) << ' ' << node
             << (verdict.allowed() ? " may restart\n" : " must not restart now\n");
  for (const std::string& reason : verdict.reasons()) {
    output.out << "  " << escape_text(reason) << '\n';
  }
  for (const std::string& warning : verdict.warnings()) output.note("warning: " + warning);
  if (verdict.partitions().empty()) return;
  Table table(
      {{"topic"}, {"partition", Align::kRight}, {"remaining ISR"}, {"required", Align::kRight}});
  for (const proto::BlockingPartition& one : verdict.partitions()) {
    table.add({one.topic(), absl::StrCat(one.partition()),
               one.in_sync().empty() ? "none" : absl::StrJoin(one.in_sync(), ","),
               absl::StrCat(one.required())});
  }
  output.print(table);
  if (const int more = verdict.blocking_partitions() - verdict.partitions_size(); more > 0) {
    output.out << "and " << more << " more\n";
  }
}

int node_may_restart(const Context& context, const MayRestartOptions& options) {
  proto::AdminRequest request;
  request.mutable_may_restart()->set_id(options.node);
  request.mutable_may_restart()->set_role(options.role.empty() ? proto::MayRestartRequest::ANY
                                          : options.role == "broker"
                                              ? proto::MayRestartRequest::BROKER
                                              : proto::MayRestartRequest::CONTROLLER);
  const Milliseconds deadline = context.patience.now() + context.common.timeout;
  for (;; context.patience.wait(kMayRestartPoll)) {
    ASSIGN_OR_FAIL(context.output, const auto answer,
                   context.client.call(
                       request, absl::StrCat("check whether node ", options.node, " may restart")));
    const proto::MayRestartAnswer& verdict = answer.may_restart();
    if (!verdict.allowed() && options.wait && context.patience.now() < deadline) continue;
    print_verdict(context.output, options.node, verdict);
    return static_cast<int>(verdict.allowed() ? ExitCode::kOk : ExitCode::kPrecondition);
  }
}

}  // namespace

void define_node_may_restart(Command& command) {
  auto& options = command.store<MayRestartOptions>();
  command.option("node", options.node, "Broker or controller ID").required();
  command.option("--role", options.role, "Role to check (default: each that has this ID)")
      .one_of({"broker", "controller"});
  command.option("--wait", options.wait, "Wait up to --timeout for the node to become restartable");
  command.run = [&](const Context& context) { return node_may_restart(context, options); };
}

}  // namespace barnabas::cli
