// barnabas upgrade status, barnabas upgrade finalize.

#include <absl/strings/str_cat.h>

#include "cli/commands/table.h"
#include "client/health/conditions.h"
#include "client/text/message_json.h"
#include "common/escape.h"
#include "common/metrics/conditions.h"
#include "kafka/errors.h"
#include "metadata/feature_levels.h"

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

// The active controller checks only its own links, and has none of this kind if it takes no logins.
Result<void> check_node_logins(const Context& context, int32_t level) {
  AdminClient& client = context.client;
  constexpr auto kLoginLevel = static_cast<int32_t>(metadata::Level::kVerifiedData);
  proto::AdminRequest request;
  request.mutable_describe_upgrade();
  TRY_ASSIGN(const auto upgrade, client.call(request, "finalize the upgrade"));
  if (level < kLoginLevel || upgrade.describe_upgrade().finalized() >= kLoginLevel) return {};
  request.mutable_describe_quorum();
  TRY_ASSIGN(const auto quorum, client.call(request, "finalize the upgrade"));
  const ConditionType& type = type_of(Condition::kNodeWithoutLogin);
  const auto voters = client::ask_each_voter(client, quorum.describe_quorum());
  if (const auto unasked = client::advise_unasked_voters(client, voters)) {
    context.output.err << "warning: " << unasked->met << '\n';
  }
  for (const auto& voter : voters) {
    for (const proto::NodeCondition& condition : voter.conditions()) {
      if (condition.name() != type.name) continue;
      return Problem{ExitCode::kPrecondition, "finalize the upgrade",
                     absl::StrCat("controller ", voter.answered_by(), ": ", condition.detail()),
                     type.meaning, type.fix};
    }
  }
  return {};
}

}  // namespace

void define_upgrade_status(Command& command) {
  command.watchable = true;
  command.run = [](const Context& context) {
    proto::AdminRequest request;
    request.mutable_describe_upgrade();
    const auto answer = context.client.call(std::move(request), "describe the upgrade");
    if (!answer) return fail_upgrade(context.output, answer.error());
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
    if (const auto result = check_node_logins(context, level.value_or(INT32_MAX)); !result) {
      return fail_upgrade(output, result.error());
    }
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
