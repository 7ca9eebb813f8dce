// barnabas upgrade status, barnabas upgrade finalize.

#include <absl/strings/str_cat.h>

#include "cli/commands/table.h"
#include "client/text/message_json.h"
#include "common/escape.h"
#include "kafka/errors.h"

namespace barnabas::cli {
namespace {

int fail_upgrade(const Output& output, Problem problem) {
  if (problem.error_code == ErrorCode::kFeatureUpdateFailed) {
    problem.exit = ExitCode::kPrecondition;
    problem.cause = "a node is stopped or still runs the previous release";
    problem.next = "barnabas upgrade status";
  }
  return output.fail(problem);
}

void print_upgrade(const Output& output, const proto::UpgradeAnswer& state) {
  Table table({{"role"}, {"id", Align::kRight}, {"supports"}, {"state"}});
  for (const proto::NodeLevels& node : state.nodes()) {
    table.add({node.role(), absl::StrCat(node.id()),
               node.max() == 0 ? "unknown" : absl::StrCat(node.min(), " to ", node.max()),
               node.running() ? "running" : "not running"});
  }
  output.out << "metadata.version " << state.finalized() << " is finalized\n";
  output.print(table);
  if (state.finalized() >= state.newest()) return;
  if (state.obstacles().empty()) {
    output.out << "all nodes support level " << state.newest() << ": barnabas upgrade finalize\n";
    return;
  }
  output.out << "level " << state.newest() << " cannot be finalized yet:\n";
  for (const std::string& obstacle : state.obstacles()) {
    output.out << "  " << escape_text(obstacle) << '\n';
  }
}

}  // namespace

void define_upgrade_status(Command& command) {
  command.watchable = true;
  command.run = [](const Context& context) {
    proto::AdminRequest request;
    request.mutable_describe_upgrade();
    const auto answer = context.client.call(std::move(request), "describe the upgrade");
    if (!answer) return context.output.fail(answer.error());
    const proto::UpgradeAnswer& state = answer.value().describe_upgrade();
    if (context.output.data()) {
      context.output.print_data(client::message_json(state), "nodes");
    } else if (context.output.quiet) {
      context.output.out << state.finalized() << '\n';
    } else {
      print_upgrade(context.output, state);
    }
    return 0;
  };
}

void define_upgrade_finalize(Command& command) {
  auto& level = command.store<std::optional<int32_t>>();
  auto& dry_run = command.store<bool>();
  command.option("--level", level, "Level of metadata.version (default: the newest)")
      .range(1, INT32_MAX);
  command.option("--dry-run", dry_run, "Check that the level can be finalized, and change nothing");
  command.run = [&](const Context& context) {
    const Output& output = context.output;
    proto::AdminRequest request;
    request.mutable_finalize_upgrade()->set_level(level.value_or(0));
    request.mutable_finalize_upgrade()->set_validate_only(dry_run);
    const auto answer = context.client.call(std::move(request), "finalize the upgrade");
    if (!answer) return fail_upgrade(output, answer.error());
    const proto::UpgradeAnswer& state = answer.value().finalize_upgrade();
    const int32_t wanted = level.value_or(state.newest());
    if (output.data()) {
      output.print_data(client::message_json(state), "nodes");
    } else if (!output.quiet) {
      output.out << "metadata.version " << wanted
                 << (wanted == state.previous() ? " was already finalized\n"
                     : dry_run                  ? " can be finalized\n"
                                                : " is finalized\n");
    }
    return 0;
  };
}

}  // namespace barnabas::cli
