// barnabas quorum add, remove, transfer.

#include "cli/commands/quorum/quorum_verbs.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/quorum/quorum_change.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "common/uuid.h"

namespace barnabas::cli {
namespace {

bool votes(const proto::DescribeQuorumAnswer& quorum, int32_t id, const std::string& directory) {
  return std::any_of(quorum.voters().begin(), quorum.voters().end(), [&](const auto& voter) {
    return voter.id() == id && (directory.empty() || voter.directory() == directory);
  });
}

bool has_newcomer(const proto::DescribeQuorumAnswer& quorum, int32_t id) {
  const auto has_id = [id](const proto::VoterView& member) { return member.id() == id; };
  return std::ranges::any_of(quorum.learners(), has_id) ||
         std::ranges::any_of(quorum.observers(), has_id);
}

int end(const Output& output, int32_t id, const char* what, const std::string& sentence,
        const proto::DescribeQuorumAnswer& quorum) {
  return output.succeed({{"id", id},
                         {"done", what},
                         {"leader", quorum.leader()},
                         {"voters", voter_ids(quorum)},
                         {"configuration_index", quorum.configuration_index()}},
                        sentence + "; " + strength_text(quorum));
}

// Why a removal is refused is in the sentence that came with it; what helps depends on the verb.
Problem refused(Problem problem, int32_t id) {
  if (problem.exit != ExitCode::kPrecondition) return problem;
  problem.cause = "the remaining voters would have no majority, or another change is in progress";
  problem.next = absl::StrCat(
      "barnabas quorum status; start the controllers that do not respond, then retry; if two have "
      "the same id: barnabas quorum replace ",
      id, ", or --directory");
  return problem;
}

// The default successor: the reachable voter with the smallest lag.
const proto::VoterView* best_successor(const proto::DescribeQuorumAnswer& quorum) {
  const proto::VoterView* best = nullptr;
  for (const proto::VoterView& voter : quorum.voters()) {
    const int64_t since = voter.since_contact_ms();
    if (voter.id() == quorum.leader() || since < 0 || since >= kVoterSilentMs) continue;
    if (best == nullptr || voter.match() > best->match()) best = &voter;
  }
  return best;
}

}  // namespace

int quorum_add(AdminClient& client, const Output& output, const QuorumOptions& options,
               const Patience& patience, Milliseconds timeout) {
  QuorumClient quorum(client, output, patience, timeout);
  QuorumStep step;
  step.tried = absl::StrCat("add controller ", options.id);
  ASSIGN_OR_FAIL(output, const auto before, quorum.describe(step.tried));
  if (votes(before, options.id, "")) {
    Problem problem{ExitCode::kExists, step.tried,
                    absl::StrCat("controller ", options.id, " is already a voter"),
                    "it was added before, or is one of the initial voters",
                    "barnabas quorum status"};
    if (has_newcomer(before, options.id)) {
      problem.cause = "it has restarted with a new directory id, because its disk was wiped";
      problem.next = absl::StrCat("barnabas quorum replace ", options.id);
    }
    return output.fail(problem);
  }
  step.request.mutable_add_voter()->set_id(options.id);
  step.already_done = ExitCode::kExists;
  step.not_yet = ExitCode::kNotFound;
  step.waiting = absl::StrCat("controller ", options.id, " has not contacted the quorum yet");
  const auto after = quorum.carry_out(step);
  if (after) {
    return end(output, options.id, "added", absl::StrCat("controller ", options.id, " votes"),
               after.value());
  }
  Problem problem = after.error();
  if (problem.exit == ExitCode::kNotFound) {
    problem.cause = "it is not running, or cannot reach the other controllers";
    problem.next = absl::StrCat(
        "start it with node.id=", options.id,
        " and a controller.quorum.voters that names the others and itself; barnabas quorum status "
        "then shows it as an observer");
  } else if (problem.exit == ExitCode::kPrecondition) {
    problem.cause = "the quorum allows one voter change at a time, and none during a leader change";
    problem.next = "barnabas quorum status, then retry";
  }
  return output.fail(problem);
}

int quorum_remove(AdminClient& client, const Output& output, const QuorumOptions& options,
                  const Patience& patience, Milliseconds timeout) {
  QuorumClient quorum(client, output, patience, timeout);
  QuorumStep step;
  step.tried = absl::StrCat("remove controller ", options.id);
  ASSIGN_OR_FAIL(output, const auto before, quorum.describe(step.tried));
  if (!votes(before, options.id, options.directory)) {
    return output.fail({ExitCode::kNotFound, step.tried,
                        absl::StrCat("no voter has the id ", options.id,
                                     options.directory.empty() ? "" : " and that directory", "; ",
                                     strength_text(before)),
                        "it was removed before, or never added", "barnabas quorum status"});
  }
  step.request.mutable_remove_voter()->set_id(options.id);
  step.request.mutable_remove_voter()->set_directory(options.directory);
  step.already_done = ExitCode::kNotFound;
  step.waiting = absl::StrCat("controller ", options.id, " is being removed");
  const auto after = quorum.carry_out(step);
  if (!after) return output.fail(refused(after.error(), options.id));
  const int exit =
      end(output, options.id, "removed",
          absl::StrCat("controller ", options.id, " is no longer a voter"), after.value());
  output.note(
      absl::StrCat("stop controller ", options.id, " at any time: the quorum no longer uses it"));
  return exit;
}

int quorum_transfer(AdminClient& client, const Output& output, const QuorumOptions& options,
                    const Patience& patience, Milliseconds timeout) {
  QuorumClient quorum(client, output, patience, timeout);
  QuorumStep step;
  step.tried = options.to.has_value()
                   ? absl::StrCat("transfer leadership to controller ", *options.to)
                   : "transfer leadership";
  ASSIGN_OR_FAIL(output, const auto before, quorum.describe(step.tried));
  const int32_t leader = before.leader();
  std::optional<int32_t> to = options.to;
  if (!to.has_value()) {
    // Chosen here, so that asking again after a lost answer means the same one.
    const proto::VoterView* best = best_successor(before);
    if (best == nullptr) {
      return output.fail({ExitCode::kPrecondition, step.tried,
                          absl::StrCat("no voter could take over; ", strength_text(before)),
                          "the other voters are not running, or do not respond",
                          "barnabas quorum status"});
    }
    to = best->id();
  } else if (!votes(before, *to, "")) {
    return output.fail({ExitCode::kNotFound, step.tried,
                        absl::StrCat("no voter has the id ", *to, "; ", strength_text(before)),
                        "only a voter can lead", "barnabas quorum status"});
  }
  step.request.mutable_transfer_leadership()->set_to(*to);
  step.waiting = absl::StrCat("transferring leadership to controller ", *to);
  if (*to != leader) {
    const auto after = quorum.carry_out(step);
    if (!after) {
      Problem problem = after.error();
      if (problem.exit == ExitCode::kTimedOut) {
        problem.cause = absl::StrCat("controller ", *to,
                                     " is not running, is far behind, or cannot be reached");
        problem.next = "barnabas quorum status; without --to, the most up-to-date voter is chosen";
      }
      return output.fail(problem);
    }
    to = after.value().leader();
  }
  const std::string change =
      *to == leader ? " already" : absl::StrCat("; before: controller ", leader);
  return output.succeed({{"leader", *to}, {"before", leader}},
                        absl::StrCat("controller ", *to, " leads", change));
}

void define_quorum_add(Command& command) {
  auto& options = command.store<QuorumOptions>();
  command.default_timeout = std::chrono::minutes(10);  // the log, or a snapshot, is copied first
  command.reports_progress = true;
  command.option("controller", options.id, "Controller ID").required().range(0, INT32_MAX);
  command.run = [&](const Context& context) {
    return quorum_add(context.client, context.output, options, context.patience,
                      context.common.timeout);
  };
}

void define_quorum_remove(Command& command) {
  auto& options = command.store<QuorumOptions>();
  command.default_timeout = std::chrono::seconds(30);
  command.reports_progress = true;
  command.option("controller", options.id, "Controller ID").required().range(0, INT32_MAX);
  auto& text = command.store<std::string>();
  command.option("--directory", text,
                 "Directory ID, if two voters share the ID (see quorum status --format wide)");
  command.validate([&](const Input&) -> Result<void> {
    if (text.empty()) return {};
    const auto directory = Uuid::parse(text);
    if (!directory.ok() || directory->is_none()) {
      return usage_problem(absl::StrCat("--directory ", text, " is not a directory id"),
                           "22 characters, as the other commands print it",
                           "barnabas quorum status --format wide");
    }
    options.directory = directory->bytes();
    return {};
  });
  command.run = [&](const Context& context) {
    return quorum_remove(context.client, context.output, options, context.patience,
                         context.common.timeout);
  };
}

void define_quorum_transfer(Command& command) {
  auto& options = command.store<QuorumOptions>();
  command.default_timeout = std::chrono::seconds(30);
  command.reports_progress = true;
  command
      .option("controller,--to", options.to, "Controller ID (default: the most up-to-date voter)")
      .range(0, INT32_MAX);
  command.run = [&](const Context& context) {
    return quorum_transfer(context.client, context.output, options, context.patience,
                           context.common.timeout);
  };
}

}  // namespace barnabas::cli
