#include "client/operations/move_requests.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "kafka/errors.h"

namespace barnabas::client {
namespace {

constexpr ErrorCode kBusyCode = ErrorCode::kThrottlingQuotaExceeded;
constexpr size_t kMovesPerRequest = 2000;
constexpr size_t kRefusalsShown = 10;
constexpr Milliseconds kLongestCall{30'000};
constexpr Milliseconds kBusyPause{100};

}  // namespace

Result<proto::AdminAnswer> MoveRequests::call_when_ready(const proto::AdminRequest& request,
                                                         const std::string& tried) const {
  const Milliseconds limit = std::min(timeout_, kLongestCall);
  const Milliseconds start = patience_.now();
  for (;;) {
    auto answer = client_.call(request, tried, limit);
    if (answer) return answer;
    Problem problem = answer.error();
    if (problem.error_code != kBusyCode) return problem;
    if (patience_.now() - start >= limit) {
      problem.exit = ExitCode::kTimedOut;
      problem.cause = "a broker or the active controller has just started, or is overloaded";
      problem.next = "barnabas status, then retry";
      return problem;
    }
    patience_.wait(kBusyPause);
  }
}

Result<proto::ListReassignmentsAnswer> MoveRequests::list(
    const proto::ListReassignmentsRequest& request) const {
  proto::AdminRequest admin;
  *admin.mutable_list_reassignments() = request;
  TRY_ASSIGN(const auto answer, call_when_ready(admin, "list partition moves"));
  return answer.list_reassignments();
}

SubmittedMoves MoveRequests::submit(std::vector<proto::Reassignment> moves,
                                    std::optional<int64_t> throttle) const {
  SubmittedMoves out;
  for (size_t first = 0; first < moves.size(); first += kMovesPerRequest) {
    proto::AdminRequest request;
    proto::AlterReassignmentsRequest& alter = *request.mutable_alter_reassignments();
    alter.set_queue(true);
    if (throttle.has_value()) alter.set_throttle(*throttle);
    for (size_t i = first; i < std::min(first + kMovesPerRequest, moves.size()); ++i) {
      *alter.add_partitions() = moves[i];
    }
    const auto answer = call_when_ready(request, "move partitions");
    if (!answer) {
      out.problems.push_back(answer.error());
      break;
    }
    int accepted = alter.partitions_size();
    for (const auto& refused : answer.value().alter_reassignments().refused()) {
      // The move has ended since it was listed.
      if (error_of(refused) == ErrorCode::kNoReassignmentInProgress) continue;
      --accepted;
      if (out.problems.size() == kRefusalsShown) {
        ++out.unshown;
        continue;
      }
      Problem problem = problem_of(error_of(refused), refused.error().message(),
                                   absl::StrCat("move ", refused.topic(), ":", refused.partition()),
                                   refused.topic());
      if (problem.error_code == ErrorCode::kInvalidReplicaAssignment) {
        problem.cause =
            "replicas need distinct, registered brokers that are not being decommissioned";
        problem.next = "barnabas node list";
      }
      out.problems.push_back(problem);
    }
    out.some_accepted |= accepted > 0;
  }
  out.moves = std::move(moves);
  return out;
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

}  // namespace barnabas::client
