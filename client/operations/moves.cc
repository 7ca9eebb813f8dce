#include "client/operations/moves.h"

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>
#include <vector>

#include "client/operations/replication_factor.h"
#include "client/text/words.h"

namespace barnabas::client {
namespace {

Result<std::vector<proto::PartitionView>> chosen_partitions(const MoveRequests& requests,
                                                            const TopicChoice& choice,
                                                            const std::string& tried) {
  proto::AdminRequest request;
  request.mutable_describe_topics()->add_names(choice.topic);
  request.mutable_describe_topics()->set_partitions(true);
  TRY_ASSIGN(const auto answer, requests.call_when_ready(request, tried));
  const proto::TopicView& topic = answer.describe_topics().topics(0);
  if (error_of(topic) != ErrorCode::kNone) {
    return problem_of(error_of(topic), topic.error().message(), tried, choice.topic);
  }
  std::vector<proto::PartitionView> out;
  if (choice.partitions.empty()) out.assign(topic.partitions().begin(), topic.partitions().end());
  for (const int32_t index : std::set(choice.partitions.begin(), choice.partitions.end())) {
    if (index < 0 || index >= topic.partitions_size()) {
      return Problem{ExitCode::kNotFound, tried,
                     absl::StrCat("topic ", choice.topic, " has no partition ", index),
                     absl::StrCat("it has partitions 0 to ", topic.partitions_size() - 1),
                     absl::StrCat("barnabas topic describe ", choice.topic)};
    }
    out.push_back(topic.partitions(index));
  }
  return out;
}

Result<std::vector<proto::Reassignment>> requested_moves(
    const MoveRequests& requests, const PartitionMoveOptions& options,
    const std::vector<proto::PartitionView>& partitions, const std::string& tried) {
  std::vector<std::vector<int32_t>> targets;
  if (options.factor.has_value()) {
    proto::AdminRequest request;
    request.mutable_describe_cluster();
    TRY_ASSIGN(const auto cluster, requests.call_when_ready(request, tried));
    auto chosen = with_replication_factor(partitions, cluster.describe_cluster(),
                                          static_cast<size_t>(*options.factor));
    if (!chosen.has_value()) {
      return Problem{ExitCode::kPrecondition, tried,
                     absl::StrCat("too few brokers can take replicas for replication factor ",
                                  *options.factor),
                     "brokers are missing, stopped, full or being decommissioned",
                     "barnabas node list"};
    }
    targets = *std::move(chosen);
  }
  // The list is rotated from one partition to the next, which spreads the preferred leaders.
  for (std::vector<int32_t> next = options.brokers; targets.size() < partitions.size();) {
    targets.push_back(next);
    std::rotate(next.begin(), next.begin() + 1, next.end());
  }
  std::vector<proto::Reassignment> out(partitions.size());
  for (size_t i = 0; i < out.size(); ++i) {
    out[i].set_topic(options.choice.topic);
    out[i].set_partition(partitions[i].index());
    out[i].mutable_replicas()->Add(targets[i].begin(), targets[i].end());
  }
  return out;
}

}  // namespace

proto::ListReassignmentsRequest PartitionMoveOptions::filter() const {
  proto::ListReassignmentsRequest request;
  proto::TopicPartitions& topic = *request.add_topics();
  topic.set_name(choice.topic);
  topic.mutable_partitions()->Add(choice.partitions.begin(), choice.partitions.end());
  return request;
}

Result<void> parse_move(PartitionMoveOptions& options) {
  const bool given[] = {options.to.has_value(), options.factor.has_value(), options.cancel};
  if (absl::c_count(given, true) != 1) {
    return usage_problem("exactly one of --to, --replication-factor and --cancel is needed",
                         "each of them determines the replicas",
                         "barnabas partition move orders:0 --to 4,5,6");
  }
  TRY(parse_choice(options.word, options.choice));
  return options.to.has_value() ? parse_broker_ids({*options.to}, options.brokers) : Result<void>();
}

Result<SubmittedMoves> move_partitions(const MoveRequests& requests,
                                       const PartitionMoveOptions& options) {
  TRY_ASSIGN(const auto partitions, chosen_partitions(requests, options.choice, options.tried()));
  if (options.cancel) {
    TRY_ASSIGN(const auto list, requests.list(options.filter()));
    return requests.submit(resubmissions(list, /*cancel=*/true), {});
  }
  TRY_ASSIGN(auto moves, requested_moves(requests, options, partitions, options.tried()));
  return requests.submit(std::move(moves), options.throttle);
}

Result<void> check_arrival(const MoveRequests& requests, const TopicChoice& choice,
                           const std::vector<proto::Reassignment>& moves,
                           const std::string& tried) {
  TRY_ASSIGN(const auto partitions, chosen_partitions(requests, choice, tried));
  for (size_t i = 0; i < std::min(moves.size(), partitions.size()); ++i) {
    const auto& replicas = partitions[i].replicas();
    if (absl::c_equal(replicas, moves[i].replicas())) continue;
    return Problem{ExitCode::kFailed, tried,
                   absl::StrCat("partition ", moves[i].partition(), " is on brokers ",
                                absl::StrJoin(replicas, ",")),
                   "its move was cancelled or replaced", "repeat the command"};
  }
  return {};
}

Json moves_json(const std::string& topic, size_t count, const char* state) {
  return {{"topic", topic}, {"partitions", count}, {"state", state}};
}

Result<proto::PlanBalanceAnswer> plan_balance(const MoveRequests& requests) {
  proto::AdminRequest request;
  request.mutable_plan_balance();
  TRY_ASSIGN(auto answer, requests.call_when_ready(request, "plan a balance"));
  return std::move(*answer.mutable_plan_balance());
}

std::string in_progress_note(const proto::PlanBalanceAnswer& plan) {
  if (plan.moves_in_progress() <= 0) return "";
  return counted(plan.moves_in_progress(), "move is", "moves are") +
         " in progress, and counted as done";
}

std::string uneven_note(const proto::PlanBalanceAnswer& plan) {
  std::vector<int32_t> counts;
  for (const proto::PlannedBroker& broker : plan.brokers()) {
    if (broker.excluded().empty()) counts.push_back(broker.after().replicas());
  }
  if (counts.empty()) return "";
  const auto [fewest, most] = std::ranges::minmax(counts);
  if (most - fewest <= 1) return "";
  return absl::StrCat("replica counts stay uneven, from ", fewest, " to ", most,
                      ": the plan is limited by free disk space (balance.disk.reserve.bytes), "
                      "racks, or partitions that are moving or have no leader");
}

Result<SubmittedMoves> start_balance(const MoveRequests& requests,
                                     const proto::PlanBalanceAnswer& plan,
                                     std::optional<int64_t> throttle) {
  if (throttle.has_value() && plan.moves_in_progress() > 0) {
    TRY_ASSIGN(const auto list, requests.list({}));
    SubmittedMoves throttled = requests.submit(resubmissions(list, /*cancel=*/false), throttle);
    if (!throttled.problems.empty()) return throttled;
  }
  return requests.submit({plan.moves().begin(), plan.moves().end()}, throttle);
}

Result<SubmittedMoves> cancel_all_moves(const MoveRequests& requests) {
  TRY_ASSIGN(const auto list, requests.list({}));
  if (!list.decommissioning().empty()) {
    const int32_t broker = list.decommissioning(0).broker();
    return Problem{ExitCode::kPrecondition, "cancel the moves",
                   absl::StrCat("broker ", broker, " is being decommissioned"),
                   "the controller would plan its moves again",
                   absl::StrCat("barnabas node decommission ", broker, " --cancel")};
  }
  return requests.submit(resubmissions(list, /*cancel=*/true), {});
}

Json cancelled_json(const SubmittedMoves& cancelled) {
  return {{"cancelled", cancelled.moves.size()}};
}

}  // namespace barnabas::client
