// The part of kafka-reassign-partitions that moves replicas between a broker's log directories.

#pragma once

#include <chrono>
#include <ostream>

#include "cli/kafka_tools/framework/json_input.h"
#include "cli/kafka_tools/framework/setting.h"

namespace barnabas::cli::kafka_tools {

// The kind of error that kafka-reassign-partitions prints without "Error: ".
inline constexpr ExitCode kTerse = ExitCode::kPrecondition;

class DirectoryMoves {
 public:
  DirectoryMoves(WireCluster& cluster, std::ostream& out) : cluster_(cluster), out_(out) {}

  // For a plan. "any" if the broker has one directory, or the replica's is not known.
  std::string current_path(int32_t broker, const TopicPartition& id);

  // Takes the targets from the file. Ignores those on a broker with one directory.
  Result<void> choose(const AssignmentFile& file);
  std::set<int32_t> brokers() const;

  // Fails for a path that its broker does not have.
  Result<void> check_paths();
  // Waits up to `timeout` for replicas that a reassignment has yet to create.
  Result<void> start(std::chrono::milliseconds timeout) { return request(targets_, timeout); }
  // Prints the state of each target, or else an empty line. Returns whether none is moving.
  bool verify();
  Result<void> cancel(std::chrono::milliseconds timeout);

 private:
  using Targets = std::map<int32_t, client::ReplicaPaths>;

  // Asks each broker once. One that is not running has no directories.
  const Result<client::BrokerDisks>& disks_of(int32_t broker);
  Result<void> request(Targets targets, std::chrono::milliseconds timeout);

  WireCluster& cluster_;
  std::ostream& out_;
  std::map<int32_t, Result<client::BrokerDisks>> disks_;
  Targets targets_;
};

}  // namespace barnabas::cli::kafka_tools
