#include "cli/commands/moves/disk_moves.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/moves/move_progress.h"
#include "cli/output/duration.h"
#include "client/text/json.h"
#include "kafka/errors.h"
#include "metadata/settings/move_settings.h"

namespace barnabas::cli {
namespace {

std::map<int32_t, client::ReplicaPaths> paths_by_broker(const DiskMoves& moves) {
  std::map<int32_t, client::ReplicaPaths> out;
  for (const DiskMove& move : moves) out[move.broker][move.replica] = move.to;
  return out;
}

std::string move_action(int32_t broker, const TopicPartition& replica, const std::string& to) {
  return absl::StrCat("move ", replica_name(replica), " to ", to, " on broker ", broker);
}

Problem refused_move(ErrorCode code, int32_t broker, const TopicPartition& replica,
                     const std::string& to) {
  Problem problem = problem_of(code, "", move_action(broker, replica, to), replica.topic);
  if (code == ErrorCode::kInvalidReplicaAssignment) {
    problem.exit = ExitCode::kPrecondition;
    problem.cause = "the directory is cordoned";
    problem.next = absl::StrCat("barnabas disk uncordon ", broker, " ", shell_quote(to));
  } else if (code == ErrorCode::kKafkaStorageError) {
    problem.cause = "the directory has no room for the replica, or one of the two is offline";
    problem.next = absl::StrCat("barnabas disk list ", broker);
  }
  return problem;
}

// A replica is briefly unavailable while it is opened, and at the end of an earlier move.
Result<void> request_moves(const Context& context, int32_t broker, client::ReplicaPaths paths) {
  constexpr Milliseconds kRetryAfter{100};
  const Milliseconds deadline = context.patience.now() + context.common.timeout;
  for (;;) {
    TRY_ASSIGN(const auto codes, context.brokers.directories().move(broker, paths));
    for (const auto& [replica, code] : codes) {
      if (code == ErrorCode::kNone) {
        paths.erase(replica);
      } else if (code != ErrorCode::kReplicaNotAvailable || context.patience.now() >= deadline) {
        return refused_move(code, broker, replica, paths.at(replica));
      }
    }
    if (paths.empty()) return {};
    context.patience.wait(kRetryAfter);
  }
}

void add_progress(const BrokerDisks& disks, const DiskMove& move, Remaining& left) {
  const LogDirectory* holder = disks.holder_of(move.replica);
  const LogDirectory* destination = disks.destination_of(move.replica);
  if (destination != nullptr && destination->path == move.to) {
    const int64_t size = holder == nullptr ? move.bytes : holder->replicas.at(move.replica);
    ++left.count;
    left.bytes += std::max<int64_t>(size - destination->futures.at(move.replica), 0);
    return;
  }
  const auto is_online = [&](const std::string& path) {
    const LogDirectory* directory = disks.find(path);
    return directory != nullptr && directory->online;
  };
  // A replica that was deleted, or went to another broker, needs no move.
  if (holder == nullptr ? is_online(move.from) && is_online(move.to) : holder->path == move.to) {
    return;
  }
  left.result =
      Problem{ExitCode::kFailed, move_action(move.broker, move.replica, move.to),
              holder == nullptr ? "the replica is offline" : "the replica is in " + holder->path,
              "the move failed or was cancelled; any other moves continue",
              "barnabas status shows why a move failed; correct that, and repeat the command"};
}

Result<Remaining> remaining_disk_moves(const Context& context, const DiskMoves& moves) {
  Remaining left;
  BrokerDisks disks;
  for (const DiskMove& move : moves) {
    if (disks.broker != move.broker) {
      auto described = context.brokers.directories().describe(move.broker);
      if (!described) {
        // Moves survive a restart, so a broker that is not running is an outage.
        Problem problem = described.error();
        if (problem.exit == ExitCode::kNotFound) problem.exit = ExitCode::kUnreachable;
        return problem;
      }
      disks = std::move(described.value());
    }
    add_progress(disks, move, left);
  }
  left.done = left.count == 0;
  return left;
}

}  // namespace

Result<std::vector<BrokerDisks>> describe_disks(const Context& context,
                                                std::optional<int32_t> broker) {
  client::DiskPort& port = context.brokers.directories();
  TRY_ASSIGN(const auto ids, broker.has_value() ? std::vector{*broker} : port.running_brokers());
  std::vector<BrokerDisks> out;
  for (const int32_t id : ids) {
    TRY_ASSIGN(auto disks, port.describe(id));
    out.push_back(std::move(disks));
  }
  return out;
}

Result<int64_t> disk_reserve(const Context& context, int32_t broker) {
  TRY_ASSIGN(const auto settings, context.brokers.node_config(broker));
  for (const ConfigValue& setting : settings) {
    if (setting.key != "balance.disk.reserve.bytes") continue;
    if (int64_t bytes = 0; absl::SimpleAtoi(setting.value.value_or(""), &bytes)) return bytes;
  }
  return int64_t{-1};
}

Result<void> throttle_disks(const Context& context, int32_t broker, const MoveOptions& options) {
  if (!options.throttle.has_value()) return {};
  const int64_t rate = *options.throttle;
  auto result = context.brokers.directories().configure(
      broker, metadata::kLogDirThrottledRate,
      rate == 0 ? std::nullopt : std::optional(absl::StrCat(rate)));
  if (result && rate != 0) {
    context.output.note(absl::StrCat("the throttle of broker ", broker,
                                     " also applies to later moves, until --throttle off"));
  }
  return result;
}

Result<void> run_disk_moves(const Context& context, const DiskMoves& moves,
                            const MoveOptions& options) {
  for (const auto& [broker, paths] : paths_by_broker(moves)) {
    TRY(request_moves(context, broker, paths));
  }
  if (options.no_wait) return {};
  return wait_with_progress(context,
                            {"finish the moves between disks", "move", "moves", "the same command"},
                            "broker", [&] { return remaining_disk_moves(context, moves); });
}

Result<void> cancel_disk_moves(const Context& context, DiskMoves moves) {
  for (DiskMove& move : moves) std::swap(move.from, move.to);
  return run_disk_moves(context, moves, {.throttle = std::nullopt, .no_wait = true});
}

const char* state_of(const LogDirectory& directory) {
  if (!directory.online) return "offline";
  return directory.cordoned ? "cordoned" : "online";
}

Json disk_move_json(const DiskMove& move) {
  return {{"broker", move.broker},
          {"topic", move.replica.topic},
          {"partition", move.replica.partition},
          {"from", move.from},
          {"to", move.to},
          {"bytes", move.bytes}};
}

Json disk_moves_json(const DiskMoves& moves) {
  Json rows = Json::array();
  for (const DiskMove& move : moves) rows.push_back(client::packed(disk_move_json(move)));
  return rows;
}

std::string replica_name(const TopicPartition& replica) {
  return absl::StrCat(replica.topic, ":", replica.partition);
}

std::string disk_moves_text(const DiskMoves& moves) {
  uint64_t bytes = 0;
  for (const DiskMove& move : moves) bytes += static_cast<uint64_t>(move.bytes);
  return absl::StrCat(counted(std::ssize(moves), "replica", "replicas"), ", ", size_text(bytes));
}

int report_disk_moves(const Output& output, const DiskMoves& moves, const MoveOptions& options) {
  const char* const progress = options.no_wait ? "moving" : "moved";
  const char* const state = options.cancel ? "cancelled" : progress;
  const std::string what =
      options.cancel ? counted(std::ssize(moves), "move", "moves") : disk_moves_text(moves);
  return output.succeed({{"state", state}, {"moves", disk_moves_json(moves)}},
                        absl::StrCat(state, " ", what));
}

}  // namespace barnabas::cli
