// barnabas quorum replace: the new one is added before the old one goes, so that at no time fewer
// voters hold the log than before.

#include <absl/strings/str_cat.h>

#include <optional>
#include <string>
#include <vector>

#include "cli/commands/quorum/quorum_change.h"
#include "cli/commands/quorum/quorum_verbs.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"

namespace barnabas::cli {
namespace {

struct Found {
  std::vector<proto::VoterView> voters;      // of this id
  std::optional<proto::VoterView> newcomer;  // of this id, and does not vote yet
};

Found find(const proto::DescribeQuorumAnswer& quorum, int32_t id) {
  Found out;
  for (const proto::VoterView& voter : quorum.voters()) {
    if (voter.id() == id) out.voters.push_back(voter);
  }
  for (const auto* members : {&quorum.observers(), &quorum.learners()}) {
    for (const proto::VoterView& member : *members) {
      if (member.id() == id) out.newcomer = member;
    }
  }
  return out;
}

bool silent(const proto::VoterView& voter) {
  return voter.since_contact_ms() < 0 || voter.since_contact_ms() >= kVoterSilentMs;
}

class Replacing {
 public:
  Replacing(AdminClient& client, const Output& output, int32_t id, const Patience& patience,
            Milliseconds timeout)
      : quorum_(client, output, patience, timeout),
        output_(output),
        patience_(patience),
        id_(id),
        tried_(absl::StrCat("replace controller ", id)) {}

  int run() {
    ASSIGN_OR_FAIL(output_, proto::DescribeQuorumAnswer quorum, describe_until_clear());
    Found found = find(quorum, id_);
    if (found.voters.size() == 1 && !found.newcomer.has_value()) {
      if (silent(found.voters[0])) return output_.fail(nobody_came_back());
      return end(quorum);  // an earlier run has done it all
    }
    if (found.newcomer.has_value()) {
      const std::string directory = found.newcomer->directory();
      output_.note(absl::StrCat("step 1 of 2: controller ", id_,
                                " is added with its new directory ", directory_text(directory)));
      ASSIGN_OR_FAIL(output_, auto added, quorum_.carry_out(add()));
      added_ = directory;
      quorum = std::move(added);
      found = find(quorum, id_);
    }
    ASSIGN_OR_FAIL(output_, const auto old, former(found));
    output_.note(absl::StrCat("step 2 of 2: the previous voter with this id, directory ",
                              directory_text(old), ", is removed"));
    auto removed = quorum_.carry_out(remove(old));
    if (!removed) return output_.fail(half_way(removed.error()));
    removed_ = old;
    return end(removed.value());
  }

 private:
  // A node that has just been started may need a moment to introduce itself.
  Result<proto::DescribeQuorumAnswer> describe_until_clear() {
    const Milliseconds start = patience_.now();
    while (true) {
      auto seen = quorum_.describe(tried_);
      if (!seen) return seen;
      const Found found = find(seen.value(), id_);
      if (found.voters.empty()) {
        return Problem{ExitCode::kNotFound, tried_,
                       absl::StrCat("no voter has the id ", id_, "; ", strength_text(seen.value())),
                       "only a voter can be replaced", absl::StrCat("barnabas quorum add ", id_)};
      }
      // A voter that died a moment ago is not silent yet. Only later contact shows that it runs.
      const Milliseconds elapsed = patience_.now() - start;
      const proto::VoterView& voter = found.voters[0];
      const bool runs = !silent(voter) && voter.since_contact_ms() <= elapsed.count();
      const bool waits =
          found.voters.size() == 1 && !found.newcomer.has_value() && !runs && elapsed < kNotYet;
      if (!waits) return seen;
      patience_.wait(Milliseconds(100));
    }
  }

  QuorumStep add() const {
    QuorumStep step;
    step.request.mutable_add_voter()->set_id(id_);
    step.tried = absl::StrCat("add controller ", id_, " with its new directory");
    step.already_done = ExitCode::kExists;
    step.not_yet = ExitCode::kNotFound;
    step.waiting = absl::StrCat("controller ", id_, " is being added");
    return step;
  }

  QuorumStep remove(const std::string& directory) const {
    QuorumStep step;
    step.request.mutable_remove_voter()->set_id(id_);
    step.request.mutable_remove_voter()->set_directory(directory);
    step.tried = absl::StrCat("remove the former controller ", id_);
    step.already_done = ExitCode::kNotFound;
    step.waiting = absl::StrCat("the former controller ", id_, " is being removed");
    return step;
  }

  // The directory that is not coming back.
  Result<std::string> former(const Found& found) const {
    std::vector<std::string> gone;
    for (const proto::VoterView& voter : found.voters) {
      const bool stays = added_.empty() ? !silent(voter) : voter.directory() == added_;
      if (!stays) gone.push_back(voter.directory());
    }
    if (gone.size() == 1 && found.voters.size() > 1) return gone[0];
    return Problem{ExitCode::kPrecondition, tried_,
                   "it is not clear which of its directories is lost",
                   "both respond, or neither does",
                   absl::StrCat("barnabas quorum status --format wide; barnabas quorum remove ",
                                id_, " --directory DIRECTORY")};
  }

  Problem nobody_came_back() const {
    return {
        ExitCode::kNotFound, tried_,
        absl::StrCat("controller ", id_, " is not responding, and no replacement has connected"),
        "the wiped node has not been started, or cannot reach the others",
        absl::StrCat("start it with node.id=", id_,
                     " and an empty log.dirs, and repeat this command; to continue without it: "
                     "barnabas quorum remove ",
                     id_)};
  }

  Problem half_way(Problem problem) const {
    problem.next =
        absl::StrCat("barnabas quorum replace ", id_,
                     " again finishes the replacement: the new controller is already a voter");
    return problem;
  }

  int end(const proto::DescribeQuorumAnswer& quorum) const {
    const bool changed = !added_.empty() || !removed_.empty();
    const char* outcome = changed ? " is replaced" : " is a voter and responds: nothing to replace";
    return output_.succeed({{"id", id_},
                            {"added", added_.empty() ? "" : directory_text(added_)},
                            {"removed", removed_.empty() ? "" : directory_text(removed_)},
                            {"leader", quorum.leader()},
                            {"voters", voter_ids(quorum)}},
                           absl::StrCat("controller ", id_, outcome, "; ", strength_text(quorum)));
  }

  QuorumClient quorum_;
  const Output& output_;
  const Patience& patience_;
  const int32_t id_;
  const std::string tried_;
  std::string added_;
  std::string removed_;
};

}  // namespace

int quorum_replace(AdminClient& client, const Output& output, const QuorumOptions& options,
                   const Patience& patience, Milliseconds timeout) {
  return Replacing(client, output, options.id, patience, timeout).run();
}

void define_quorum_replace(Command& command) {
  auto& options = command.store<QuorumOptions>();
  command.default_timeout = std::chrono::minutes(10);  // the log, or a snapshot, is copied first
  command.reports_progress = true;
  command.option("controller", options.id, "Controller ID").required().range(0, INT32_MAX);
  command.run = [&](const Context& context) {
    return quorum_replace(context.client, context.output, options, context.patience,
                          context.common.timeout);
  };
}

}  // namespace barnabas::cli
