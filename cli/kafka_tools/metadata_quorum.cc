// kafka-metadata-quorum: the controllers that vote, and who else follows the metadata log.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "cli/framework/run_verb.h"
#include "cli/kafka_tools/framework/setting.h"
#include "common/topic_names.h"
#include "common/uuid.h"
#include "kafka/messages/describe_quorum.h"

namespace barnabas::cli::kafka_tools {
namespace {

using kafka::DescribeQuorumResponse;
using Replica = DescribeQuorumResponse::ReplicaState;
using QuorumPartition = DescribeQuorumResponse::PartitionData;

constexpr char kMetadataQuorumPurpose[] =
    "Manage the controller quorum: describe --status | --replication, add-controller or "
    "remove-controller.";

Result<client::Received<DescribeQuorumResponse>> ask(WireCluster& cluster) {
  kafka::DescribeQuorumRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_name = kMetadataTopic;
  topic.partitions.emplace_back().partition_index = 0;
  TRY_ASSIGN(auto answer, as_result(cluster.pool().ask<DescribeQuorumResponse>(request)));
  const DescribeQuorumResponse& body = answer.body;
  TRY(check_code(error_of(body), body.error_message));
  if (body.topics.size() != 1 || body.topics[0].partitions.size() != 1) {
    return tool_error("the response does not describe exactly one partition");
  }
  const QuorumPartition& quorum = body.topics[0].partitions[0];
  TRY(check_code(error_of(quorum), quorum.error_message));
  return answer;
}

const Replica* leader_of(const QuorumPartition& quorum) {
  const auto found =
      std::ranges::find(quorum.current_voters, quorum.leader_id, &Replica::replica_id);
  return found == quorum.current_voters.end() ? nullptr : &*found;
}

// [{"id": 1, "directoryId": "...", "endpoints": ["CONTROLLER://host:port"]}, ...]
std::string replicas_text(const std::vector<Replica>& replicas,
                          const std::map<int32_t, std::string>& endpoints) {
  const auto append = [&](std::string* out, const Replica& replica) {
    absl::StrAppend(out, "{\"id\": ", replica.replica_id);
    if (!replica.replica_directory_id.is_none()) {
      absl::StrAppend(out, ", \"directoryId\": \"", replica.replica_directory_id.text(), "\"");
    }
    const auto at = endpoints.find(replica.replica_id);
    if (at != endpoints.end()) absl::StrAppend(out, ", \"endpoints\": [", at->second, "]");
    absl::StrAppend(out, "}");
  };
  return absl::StrCat("[", absl::StrJoin(replicas, ", ", append), "]");
}

std::map<int32_t, std::string> endpoints_of(const DescribeQuorumResponse& answer) {
  std::map<int32_t, std::string> out;
  for (const auto& node : answer.nodes) {
    if (node.listeners.empty()) continue;
    out[node.node_id] =
        absl::StrJoin(node.listeners, ", ", [](std::string* text, const auto& listener) {
          const std::string host(listener.host);
          const bool v6 = host.find(':') != std::string::npos;
          absl::StrAppend(text, "\"", std::string(listener.name), "://", v6 ? "[" : "", host,
                          v6 ? "]" : "", ":", listener.port, "\"");
        });
  }
  return out;
}

Result<void> print_status(WireCluster& cluster, const DescribeQuorumResponse& answer,
                          const QuorumPartition& quorum, const Replica& leader, Streams streams) {
  TRY_ASSIGN(const auto metadata, as_result(cluster.pool().metadata(std::vector<std::string>{})));
  const Replica& last = *std::min_element(
      quorum.current_voters.begin(), quorum.current_voters.end(),
      [](auto& one, auto& other) { return one.log_end_offset < other.log_end_offset; });
  int64_t behind_ms = -1;
  if (&last == &leader) {
    behind_ms = 0;
  } else if (leader.last_caught_up_timestamp >= 0 && last.last_caught_up_timestamp >= 0) {
    behind_ms = leader.last_caught_up_timestamp - last.last_caught_up_timestamp;
  }
  const std::map<int32_t, std::string> endpoints = endpoints_of(answer);
  streams.out << "ClusterId:              " << metadata.body.cluster_id.value_or("null")
              << "\nLeaderId:               " << quorum.leader_id
              << "\nLeaderEpoch:            " << quorum.leader_epoch
              << "\nHighWatermark:          " << quorum.high_watermark
              << "\nMaxFollowerLag:         " << leader.log_end_offset - last.log_end_offset
              << "\nMaxFollowerLagTimeMs:   " << behind_ms
              << "\nCurrentVoters:          " << replicas_text(quorum.current_voters, endpoints)
              << "\nCurrentObservers:       " << replicas_text(quorum.observers, endpoints) << '\n';
  return {};
}

void print_replication(const QuorumPartition& quorum, const Replica& leader, bool human_readable,
                       Streams streams) {
  const int64_t now_ms = wall_ms();
  const auto time = [&](int64_t at_ms) {
    if (at_ms < 0 || !human_readable) return absl::StrCat(at_ms);
    return absl::StrCat(now_ms - at_ms, " ms ago");
  };
  std::vector<std::vector<std::string>> rows = {{"NodeId", "DirectoryId", "LogEndOffset", "Lag",
                                                 "LastFetchTimestamp", "LastCaughtUpTimestamp",
                                                 "Status"}};
  const auto add = [&](const Replica& replica, const char* status) {
    rows.push_back({absl::StrCat(replica.replica_id), replica.replica_directory_id.text(),
                    absl::StrCat(replica.log_end_offset),
                    absl::StrCat(leader.log_end_offset - replica.log_end_offset),
                    time(replica.last_fetch_timestamp), time(replica.last_caught_up_timestamp),
                    status});
  };
  add(leader, "Leader");
  for (const Replica& voter : quorum.current_voters) {
    if (voter.replica_id != quorum.leader_id) add(voter, "Follower");
  }
  for (const Replica& observer : quorum.observers) add(observer, "Observer");
  print_tabbed(streams.out, rows);
}

Result<void> print_quorum(const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const auto cluster, find_cluster(arguments));
  TRY_ASSIGN(const auto answer, ask(*cluster));
  const QuorumPartition& quorum = answer.body.topics[0].partitions[0];
  const Replica* leader = leader_of(quorum);
  if (leader == nullptr) return tool_error("The quorum has no leader.");
  if (arguments.has("status")) {
    return print_status(*cluster, answer.body, quorum, *leader, streams);
  }
  print_replication(quorum, *leader, arguments.has("human-readable"), streams);
  return {};
}

}  // namespace

int metadata_quorum(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = with_common({
      {"status", Takes::kNothing, "Show a summary"},
      {"replication", Takes::kNothing, "Show the replication state of each member"},
      {"human-readable", Takes::kNothing, "With --replication: times as \"5 ms ago\""},
  });
  Invocation call(kMetadataQuorumPurpose, flags, streams);
  if (const auto code = call.read(words, /*commands=*/1)) return *code;
  const std::string command = call.command();
  if (command != "describe") {
    return call.misuse("Give describe, add-controller or remove-controller");
  }
  if (!call.has("bootstrap-server")) return call.missing("bootstrap-server");
  if (call.has("status") == call.has("replication")) {
    return call.misuse(
        call.has("status")
            ? "Only one of --status or --replication should be specified with describe "
              "sub-command"
            : "One of --status or --replication must be specified with describe "
              "sub-command");
  }
  return exit_code(print_quorum(call, streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
