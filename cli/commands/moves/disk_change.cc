// barnabas disk move, cordon, uncordon and drain.

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>

#include "cli/commands/moves/disk_moves.h"
#include "cli/commands/table.h"
#include "cli/output/duration.h"
#include "client/operations/topics.h"
#include "client/text/json.h"
#include "metadata/settings/move_settings.h"

namespace barnabas::cli {
namespace {

struct DiskChoice {
  int32_t broker = 0;
  std::string path;

  std::string name() const { return absl::StrCat(path, " on broker ", broker); }
};

// The broker's directories, if the chosen one is among them.
Result<BrokerDisks> describe_choice(const Context& context, const DiskChoice& choice) {
  auto disks = context.brokers.directories().describe(choice.broker);
  if (!disks || disks.value().find(choice.path) != nullptr) return disks;
  std::vector<std::string> paths;
  for (const LogDirectory& one : disks.value().directories) paths.push_back(one.path);
  return Problem{ExitCode::kNotFound, "find " + choice.name(),
                 "its log directories are " + absl::StrJoin(paths, ", "),
                 "the path must be an entry of the broker's log.dirs",
                 absl::StrCat("barnabas disk list ", choice.broker)};
}

// Returns once the broker has applied the change.
Result<void> set_cordon(const Context& context, const DiskChoice& choice, bool cordoned) {
  constexpr Milliseconds kCheckEvery{20};
  const Milliseconds deadline = context.patience.now() + context.common.timeout;
  for (bool is_sent = false; !is_sent || context.patience.now() < deadline; is_sent = true) {
    TRY_ASSIGN(const auto disks, describe_choice(context, choice));
    const LogDirectory* chosen = disks.find(choice.path);
    if (chosen->cordoned == cordoned) return {};
    if (is_sent) {
      context.patience.wait(kCheckEvery);
      continue;
    }
    // The new value replaces the one in the broker's file, so it repeats the other cordons.
    std::vector<std::string> paths;
    for (const LogDirectory& one : disks.directories) {
      if (&one == chosen ? cordoned : one.cordoned) paths.push_back(one.path);
    }
    TRY(context.brokers.directories().configure(choice.broker, metadata::kCordonedLogDirs,
                                                absl::StrJoin(paths, ",")));
  }
  return Problem{ExitCode::kTimedOut, (cordoned ? "cordon " : "uncordon ") + choice.name(),
                 "the setting is stored, but the broker does not show it",
                 "the broker lags behind the controllers, or another client changed the setting",
                 absl::StrCat("barnabas disk list ", choice.broker)};
}

// Also removes the cordon of a directory that is no longer in log.dirs.
Result<void> uncordon_disk(const Context& context, const DiskChoice& choice) {
  auto result = set_cordon(context, choice, false);
  if (result || result.error().exit != ExitCode::kNotFound) return result;
  const auto settings = context.brokers.node_config(choice.broker);
  if (!settings) return result;
  const BrokerDisks removed{choice.broker, {{choice.path}}};
  for (const ConfigValue& setting : settings.value()) {
    if (setting.key != metadata::kCordonedLogDirs) continue;
    std::vector<std::string> paths =
        absl::StrSplit(setting.value.value_or(""), ',', absl::SkipWhitespace());
    const auto is_removed = [&](const std::string& path) {
      return removed.find(std::string(absl::StripAsciiWhitespace(path))) != nullptr;
    };
    if (std::erase_if(paths, is_removed) == 0) break;
    return context.brokers.directories().configure(choice.broker, setting.key,
                                                   absl::StrJoin(paths, ","));
  }
  return result;
}

Result<DiskMoves> move_replicas(const Context& context, const DiskChoice& to,
                                const TopicChoice& replicas, const MoveOptions& options) {
  TRY_ASSIGN(const BrokerDisks disks, options.cancel
                                          ? context.brokers.directories().describe(to.broker)
                                          : describe_choice(context, to));
  DiskMoves moves;
  for (const int32_t partition : std::set(replicas.partitions.begin(), replicas.partitions.end())) {
    const TopicPartition replica{replicas.topic, partition};
    const LogDirectory* from = disks.holder_of(replica);
    if (from == nullptr) {
      return Problem{ExitCode::kNotFound, "move " + replica_name(replica),
                     absl::StrCat("no online directory of broker ", to.broker, " holds it"),
                     "the partition has no replica on this broker, or its directory is offline",
                     "barnabas topic describe " + shell_quote(replica.topic)};
    }
    const LogDirectory* target =
        options.cancel ? disks.destination_of(replica) : disks.find(to.path);
    if (target == nullptr) continue;
    moves.push_back({to.broker, replica, from->path, target->path, from->replicas.at(replica)});
  }
  TRY(throttle_disks(context, to.broker, options));
  TRY(options.cancel ? cancel_disk_moves(context, moves) : run_disk_moves(context, moves, options));
  std::erase_if(moves, [](const DiskMove& move) { return move.from == move.to; });
  return moves;
}

struct DrainPlan {
  DiskMoves leaving;  // including those under way
  DiskMoves arriving;
};

DrainPlan drain_under_way(const BrokerDisks& disks, const LogDirectory& directory) {
  DrainPlan plan;
  for (const DiskMove& move : moves_under_way(disks)) {
    if (move.from == directory.path) plan.leaving.push_back(move);
    if (move.to == directory.path) plan.arriving.push_back(move);
  }
  return plan;
}

Result<DrainPlan> plan_drain(const Context& context, const DiskChoice& choice, int64_t reserve) {
  TRY_ASSIGN(const auto disks, describe_choice(context, choice));
  const LogDirectory& directory = *disks.find(choice.path);
  if (!directory.online) {
    return Problem{ExitCode::kPrecondition, "drain " + choice.name(), "the directory is offline",
                   "its replicas cannot be read; the broker rebuilds them from other brokers",
                   "barnabas status shows whether any replica still waits for this disk"};
  }
  const auto moves = plan_disk_drain(disks, directory, reserve);
  if (!moves.has_value()) {
    return Problem{
        ExitCode::kPrecondition, "drain " + choice.name(),
        absl::StrCat("its replicas (", size_text(static_cast<uint64_t>(directory.replica_bytes())),
                     ") do not fit in the broker's other directories"),
        "only online, uncordoned directories count, and each keeps balance.disk.reserve.bytes free",
        "add or uncordon a directory, or move replicas to other brokers with barnabas partition "
        "move"};
  }
  DrainPlan plan = drain_under_way(disks, directory);
  plan.leaving.insert(plan.leaving.end(), moves->begin(), moves->end());
  return plan;
}

// DescribeLogDirs lists only open replicas, so a directory that looks empty may hold others.
// Replicas that are just being created get until the timeout.
Result<void> check_drained(const Context& context, const DiskChoice& choice) {
  constexpr Milliseconds kCheckEvery{500};
  const Milliseconds deadline = context.patience.now() + context.common.timeout;
  for (;; context.patience.wait(kCheckEvery)) {
    TRY_ASSIGN(const auto disks, describe_choice(context, choice));
    const LogDirectory* drained = disks.find(choice.path);
    std::vector<TopicPartition> missing;
    auto result = client::for_each_topic(
        context.client, /*partitions=*/true, [&](const proto::TopicView& topic) {
          for (const proto::PartitionView& partition : topic.partitions()) {
            const auto& brokers = partition.replicas();
            if (std::find(brokers.begin(), brokers.end(), choice.broker) == brokers.end()) continue;
            const TopicPartition replica{topic.name(), partition.index()};
            const LogDirectory* holder = disks.holder_of(replica);
            if (holder == nullptr || holder == drained) missing.push_back(replica);
          }
        });
    if (!result || missing.empty()) return result;
    if (context.patience.now() < deadline) continue;
    return Problem{
        ExitCode::kPartial, "drain " + choice.name(),
        absl::StrCat(counted(std::ssize(missing), "replica", "replicas"),
                     " may still be there, such as ", replica_name(missing.front())),
        "the broker cannot move a replica that it has not opened: it is damaged, or in an offline "
        "directory",
        "keep the disk; read barnabas status and the broker's log, and repeat the command"};
  }
}

Result<DiskMoves> drain_disk(const Context& context, const DiskChoice& choice,
                             const MoveOptions& options) {
  TRY_ASSIGN(const auto reserve, disk_reserve(context, choice.broker));
  TRY(plan_drain(context, choice, reserve));
  TRY(set_cordon(context, choice, true));
  TRY(throttle_disks(context, choice.broker, options));
  // Replicas that were assigned before the cordon may still arrive, so this plans again.
  for (DiskMoves all;;) {
    TRY_ASSIGN(const auto plan, plan_drain(context, choice, reserve));
    const auto& [leaving, arriving] = plan;
    TRY(cancel_disk_moves(context, arriving));
    TRY(run_disk_moves(context, leaving, options));
    all.insert(all.end(), leaving.begin(), leaving.end());
    if (options.no_wait) return all;
    if (!leaving.empty() || !arriving.empty()) continue;
    TRY(check_drained(context, choice));
    return all;
  }
}

Result<DiskMoves> cancel_drain(const Context& context, const DiskChoice& choice) {
  TRY_ASSIGN(const auto disks, describe_choice(context, choice));
  // First, because a replica whose move has just committed must be able to return.
  TRY(set_cordon(context, choice, false));
  DiskMoves moves = drain_under_way(disks, *disks.find(choice.path)).leaving;
  TRY(cancel_disk_moves(context, moves));
  return moves;
}

const DiskChoice& disk_arguments(Command& command) {
  auto& choice = command.store<DiskChoice>();
  command.option("broker", choice.broker, "Broker ID").required();
  command.option("path", choice.path, "One of the broker's log.dirs").required();
  command.timeout_per_request = true;
  return choice;
}

void define_cordon_change(Command& command, bool cordoned) {
  const DiskChoice& choice = disk_arguments(command);
  command.run = [&choice, cordoned](const Context& context) {
    TRY_OR_FAIL(context.output,
                cordoned ? set_cordon(context, choice, true) : uncordon_disk(context, choice));
    return context.output.succeed(
        {{"broker", choice.broker}, {"path", choice.path}, {"cordoned", cordoned}},
        (cordoned ? "cordoned " : "uncordoned ") + escape_text(choice.name()));
  };
}

}  // namespace

void define_disk_cordon(Command& command) { define_cordon_change(command, true); }
void define_disk_uncordon(Command& command) { define_cordon_change(command, false); }

void define_disk_move(Command& command) {
  auto& to = command.store<DiskChoice>();
  auto& word = command.store<std::string>();
  auto& replicas = command.store<TopicChoice>();
  command.option("broker", to.broker, "Broker ID").required();
  command.option("partition", word, "TOPIC:PARTITION,...").required();
  command.option("path", to.path, "The destination, one of the broker's log.dirs");
  const MoveOptions& moving = move_options(command, "Leave the replica where it is");
  command.timeout_per_request = true;
  command.validate([&](const Input&) -> Result<void> {
    if (parse_choice(word, replicas).has_value() && !replicas.partitions.empty() &&
        (moving.cancel || !to.path.empty())) {
      return {};
    }
    return usage_problem("the partition or the path is missing",
                         "a move needs a broker, TOPIC:PARTITION and a directory",
                         "barnabas disk move 1 board:0 /mnt/disk2");
  });
  command.run = [&](const Context& context) {
    ASSIGN_OR_FAIL(context.output, const auto moves, move_replicas(context, to, replicas, moving));
    return report_disk_moves(context.output, moves, moving);
  };
}

void define_disk_drain(Command& command) {
  const DiskChoice& choice = disk_arguments(command);
  const MoveOptions& moving = move_options(command, "Cancel the remaining moves, and uncordon");
  command.run = [&](const Context& context) {
    ASSIGN_OR_FAIL(
        context.output, const auto moves,
        moving.cancel ? cancel_drain(context, choice) : drain_disk(context, choice, moving));
    if (!moving.cancel && !moving.no_wait) {
      context.output.note(choice.name() + " is cordoned and holds no replica");
      context.output.note(
          "a drain does not move __cluster_metadata, *-kept or *-trash folders: look for them "
          "before you "
          "remove the disk");
    }
    return report_disk_moves(context.output, moves, moving);
  };
}

}  // namespace barnabas::cli
