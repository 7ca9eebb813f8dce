#include "cli/kafka_tools/directory_moves.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "kafka/errors.h"

namespace barnabas::cli::kafka_tools {
namespace {

std::string replica_label(const TopicPartition& id, int32_t broker) {
  return absl::StrCat(id.topic, "-", id.partition, "-", broker);
}

Problem directory_refusal(const TopicPartition& id, int32_t broker, ErrorCode code,
                          const std::string& path) {
  const bool is_cordoned = code == ErrorCode::kInvalidReplicaAssignment;
  return tool_error(absl::StrCat("Failed to alter dir for ", replica_label(id, broker), " to ",
                                 path, ": ",
                                 is_cordoned ? exception(code, "The log directory is cordoned.")
                                             : exception(code, std::nullopt)));
}

std::string directory_move_state(const client::BrokerDisks& disks, const TopicPartition& id,
                                 const std::string& path) {
  const client::LogDirectory* holder = disks.holder_of(id);
  const client::LogDirectory* future = disks.destination_of(id);
  const std::string partition = absl::StrCat("Partition ", id.topic, "-", id.partition);
  if (holder == nullptr) {
    return absl::StrCat(partition, " is not found in any live log dir on broker ", disks.broker,
                        ". There is likely an offline log directory on the broker.");
  }
  if ((future == nullptr ? holder : future) == disks.find(path)) {
    return absl::StrCat("Reassignment of replica ", replica_label(id, disks.broker),
                        future == nullptr ? " completed successfully." : " is still in progress.");
  }
  return absl::StrCat(partition, " on broker ", disks.broker,
                      future == nullptr
                          ? " is not being moved from log dir " + holder->path + " to "
                          : " is being moved to log dir " + future->path + " instead of ",
                      path, ".");
}

}  // namespace

const Result<client::BrokerDisks>& DirectoryMoves::disks_of(int32_t broker) {
  if (const auto known = disks_.find(broker); known != disks_.end()) return known->second;
  auto disks = cluster_.directories().describe(broker);
  if (!disks && disks.error().exit == client::ExitCode::kNotFound) {
    disks = client::BrokerDisks{broker, {}};
  }
  return disks_.emplace(broker, std::move(disks)).first->second;
}

std::string DirectoryMoves::current_path(int32_t broker, const TopicPartition& id) {
  const auto& disks = disks_of(broker);
  if (!disks || disks.value().directories.size() == 1) return kAnyLogDir;
  const client::LogDirectory* holder = disks.value().holder_of(id);
  return holder == nullptr ? kAnyLogDir : holder->path;
}

Result<void> DirectoryMoves::choose(const AssignmentFile& file) {
  for (const auto& [id, paths] : file.log_dirs) {
    const std::vector<int32_t>& replicas = file.replicas.at(id);
    for (size_t i = 0; i < replicas.size(); ++i) {
      const auto& disks = disks_of(replicas[i]);
      if (!disks) return disks.error();
      if (disks.value().directories.size() == 1) continue;
      if (paths.size() != replicas.size()) {
        return input_error(absl::StrCat("Size of replicas list [", absl::StrJoin(replicas, ", "),
                                        "] is different from size of log dirs list [",
                                        absl::StrJoin(paths, ", "), "] for partition ", id.topic,
                                        "-", id.partition));
      }
      if (paths[i] != kAnyLogDir) targets_[replicas[i]][id] = paths[i];
    }
  }
  return {};
}

std::set<int32_t> DirectoryMoves::brokers() const {
  std::set<int32_t> out;
  for (const auto& [broker, paths] : targets_) out.insert(broker);
  return out;
}

Result<void> DirectoryMoves::check_paths() {
  for (const auto& [broker, paths] : targets_) {
    for (const auto& [id, path] : paths) {
      if (disks_of(broker).value().find(path) != nullptr) continue;
      return directory_refusal(id, broker, ErrorCode::kLogDirNotFound, path);
    }
  }
  return {};
}

Result<void> DirectoryMoves::request(Targets targets, std::chrono::milliseconds timeout) {
  for (const auto began = std::chrono::steady_clock::now();; cluster_.pool().pause()) {
    std::vector<std::string> waiting;
    for (auto& [broker, paths] : targets) {
      if (paths.empty()) continue;
      TRY_ASSIGN(const auto codes, cluster_.directories().move(broker, paths));
      for (const auto& [id, code] : codes) {
        if (code == ErrorCode::kReplicaNotAvailable) {
          waiting.push_back(replica_label(id, broker));
          continue;
        }
        if (code != ErrorCode::kNone) return directory_refusal(id, broker, code, paths.at(id));
        out_ << "Successfully started moving log directory to " << paths.at(id) << " for replica "
             << id.topic << '-' << id.partition << " with broker " << broker << " \n";
        paths.erase(id);
      }
    }
    if (waiting.empty()) return {};
    const auto waited = std::chrono::steady_clock::now() - began;
    if (std::chrono::floor<std::chrono::milliseconds>(waited) < timeout) continue;
    return tool_error(
        absl::StrCat("Timed out before log directory move", waiting.size() == 1 ? "" : "s",
                     " could be started for: ", absl::StrJoin(waiting, ",")),
        kTerse);
  }
}

bool DirectoryMoves::verify() {
  bool is_done = true;
  for (const auto& [broker, paths] : targets_) {
    const client::BrokerDisks& disks = disks_of(broker).value();
    for (const auto& [id, path] : paths) {
      out_ << directory_move_state(disks, id, path) << '\n';
      is_done &= disks.holder_of(id) != nullptr && disks.destination_of(id) == nullptr;
    }
  }
  if (targets_.empty()) out_ << '\n';
  return is_done;
}

Result<void> DirectoryMoves::cancel(std::chrono::milliseconds timeout) {
  Targets back;
  for (const auto& [broker, paths] : targets_) {
    const client::BrokerDisks& disks = disks_of(broker).value();
    for (const auto& [id, path] : paths) {
      const client::LogDirectory* holder = disks.holder_of(id);
      if (holder != nullptr && disks.destination_of(id) != nullptr) back[broker][id] = holder->path;
    }
  }
  if (back.empty() && !targets_.empty())
    out_ << "None of the specified partition moves are active.\n";
  return request(std::move(back), timeout);
}

}  // namespace barnabas::cli::kafka_tools
