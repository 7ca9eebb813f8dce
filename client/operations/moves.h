// Starts and cancels the moves of one topic, or of a whole balance. Nothing here waits for a move.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/operations/arguments.h"
#include "client/operations/move_requests.h"
#include "client/text/json.h"

namespace barnabas::client {

struct PartitionMoveOptions {
  std::string word;  // TOPIC, or TOPIC:PARTITION,...
  std::optional<std::string> to;
  std::optional<int32_t> factor;
  bool cancel = false;
  std::optional<int64_t> throttle;
  // Set by parse_move():
  TopicChoice choice;
  std::vector<int32_t> brokers;

  std::string tried() const { return (cancel ? "cancel the move of " : "move ") + word; }
  proto::ListReassignmentsRequest filter() const;
};

Result<void> parse_move(PartitionMoveOptions& options);
Result<SubmittedMoves> move_partitions(const MoveRequests& requests,
                                       const PartitionMoveOptions& options);
// For moves that have ended, which may also be because they were cancelled or replaced.
Result<void> check_arrival(const MoveRequests& requests, const TopicChoice& choice,
                           const std::vector<proto::Reassignment>& moves, const std::string& tried);
Json moves_json(const std::string& topic, size_t count, const char* state);

inline constexpr const char* kBalanceStarted =
    "the controller carries out the moves; barnabas partition moves shows them";

Result<proto::PlanBalanceAnswer> plan_balance(const MoveRequests& requests);
// Empty if no move is in progress.
std::string in_progress_note(const proto::PlanBalanceAnswer& plan);
// Empty if the plan levels the replica counts.
std::string uneven_note(const proto::PlanBalanceAnswer& plan);
// `throttle` also applies to the moves in progress.
Result<SubmittedMoves> start_balance(const MoveRequests& requests,
                                     const proto::PlanBalanceAnswer& plan,
                                     std::optional<int64_t> throttle);
Result<SubmittedMoves> cancel_all_moves(const MoveRequests& requests);
Json cancelled_json(const SubmittedMoves& cancelled);

}  // namespace barnabas::client
