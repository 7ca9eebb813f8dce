#include "cli/commands/moves/move_requests.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/output/tally.h"

namespace barnabas::cli {
namespace {

constexpr int kUnsupportedVersionCode = 35;
constexpr int kInvalidAssignmentCode = 39;
constexpr int kNoReassignmentCode = 85;
constexpr int kBusyCode = 89;
constexpr size_t kMovesPerRequest = 2000;
constexpr int kRefusalsShown = 10;
constexpr Milliseconds kLongestCall{30'000};
constexpr Milliseconds kBusyPause{100};

}  // namespace

Result<proto::AdminAnswer> call_when_ready(const Context& context,
                                           const proto::AdminRequest& request,
                                           const std::string& tried) {
  const Milliseconds limit = std::min(context.common.timeout, kLongestCall);
  const Milliseconds start = context.patience.now();
  for (;;) {
    auto answer = context.client.call(request, tried, limit);
    if (answer.ok()) return answer;
    Problem problem = answer.problem();
    if (problem.error_code == kUnsupportedVersionCode) {
      problem.exit = ExitCode::kPrecondition;
      problem.cause = "an upgrade is not finalized";
      problem.next = "barnabas upgrade status";
    }
    if (problem.error_code != kBusyCode) return problem;
    if (context.patience.now() - start >= limit) {
      problem.exit = ExitCode::kTimedOut;
      problem.cause = "a broker or the active controller has just started, or is overloaded";
      problem.next = "barnabas status, then the same again";
      return problem;
    }
    context.patience.wait(kBusyPause);
  }
}

Result<proto::ListReassignmentsAnswer> list_moves(const Context& context,
                                                  const proto::ListReassignmentsRequest& request) {
  proto::AdminRequest admin;
  *admin.mutable_list_reassignments() = request;
  const auto answer = call_when_ready(context, admin, "list partition moves");
  if (!answer.ok()) return answer.problem();
  return answer.value().list_reassignments();
}

int submit_moves(const Context& context, const std::vector<proto::Reassignment>& moves,
                 std::optional<int64_t> throttle) {
  Tally tally(context.output);
  int unshown = 0;
  for (size_t first = 0; first < moves.size(); first += kMovesPerRequest) {
    proto::AdminRequest request;
    proto::AlterReassignmentsRequest& alter = *request.mutable_alter_reassignments();
    alter.set_queue(true);
    if (throttle.has_value()) alter.set_throttle(*throttle);
    for (size_t i = first; i < std::min(first + kMovesPerRequest, moves.size()); ++i) {
      *alter.add_partitions() = moves[i];
    }
    const auto answer = call_when_ready(context, request, "move partitions");
    if (!answer.ok()) {
      tally.failed(answer.problem());
      break;
    }
    int accepted = alter.partitions_size();
    for (const auto& refused : answer.value().alter_reassignments().refused()) {
      // The move has ended since it was listed.
      if (refused.error().code() == kNoReassignmentCode) continue;
      --accepted;
      if (tally.failures() == kRefusalsShown) {
        ++unshown;
        continue;
      }
      Problem problem = problem_of(refused.error().code(), refused.error().message(),
                                   absl::StrCat("move ", refused.topic(), ":", refused.partition()),
                                   refused.topic());
      if (problem.error_code == kInvalidAssignmentCode) {
        problem.cause = "replicas need different brokers that are registered and stay";
        problem.next = "barnabas node list";
      }
      tally.failed(problem);
    }
    if (accepted > 0) tally.done();
  }
  if (unshown > 0) context.output.note(absl::StrCat(unshown, " more moves were refused"));
  return tally.exit();
}

std::vector<proto::Reassignment> resubmissions(const proto::ListReassignmentsAnswer& list,
                                               bool cancel) {
  std::vector<proto::Reassignment> out;
  for (const proto::MoveView& move : list.moves()) {
    proto::Reassignment& entry = out.emplace_back();
    entry.set_topic(move.topic());
    entry.set_partition(move.partition());
    entry.set_cancel(cancel);
    *entry.mutable_replicas() = move.to();
  }
  return out;
}

}  // namespace barnabas::cli
