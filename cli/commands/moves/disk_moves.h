// The steps that `barnabas disk` and `barnabas balance --disks` share.

#pragma once

#include "cli/commands/moves/disk_plan.h"
#include "cli/commands/moves/move_options.h"

namespace barnabas::cli {

using client::BrokerDisks;
using client::LogDirectory;

// Of one broker, or of all that run.
Result<std::vector<BrokerDisks>> describe_disks(const Context& context,
                                                std::optional<int32_t> broker = std::nullopt);
// balance.disk.reserve.bytes.
Result<int64_t> disk_reserve(const Context& context, int32_t broker);

// Applies --throttle, if it was given.
Result<void> throttle_disks(const Context& context, int32_t broker, const MoveOptions& options);
// Queues the moves, and waits for them unless --no-wait was given. Some may be under way already.
Result<void> run_disk_moves(const Context& context, const DiskMoves& moves,
                            const MoveOptions& options);
Result<void> cancel_disk_moves(const Context& context, DiskMoves moves);

const char* state_of(const LogDirectory& directory);
Json disk_move_json(const DiskMove& move);
Json disk_moves_json(const DiskMoves& moves);
std::string replica_name(const TopicPartition& replica);
// "2 replicas, 1.5 GiB"
std::string disk_moves_text(const DiskMoves& moves);
// Prints the outcome of a command, and returns 0.
int report_disk_moves(const Output& output, const DiskMoves& moves, const MoveOptions& options);

}  // namespace barnabas::cli
