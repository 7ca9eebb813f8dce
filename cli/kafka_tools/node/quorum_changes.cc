// kafka-metadata-quorum add-controller and remove-controller.

#include <algorithm>

#include "cli/kafka_tools/framework/setting.h"
#include "cli/kafka_tools/node/node_tools.h"
#include "cli/server/directories.h"
#include "cli/server/plan.h"
#include "cli/server/quorum.h"
#include "common/process/process.h"
#include "common/uuid.h"
#include "kafka/messages/add_raft_voter.h"
#include "kafka/messages/remove_raft_voter.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr char kQuorumChangePurpose[] =
    "Change the voters: add-controller, with the new controller's file as --command-config, or "
    "remove-controller.";
constexpr int32_t kAddVoterTimeoutMs = 30'000;

template <class Response, class Request>
Result<void> change_voters(const Arguments& arguments, const Request& request) {
  if (arguments.has("dry-run")) return {};
  TRY_ASSIGN(const auto brokers, find_cluster(arguments));
  TRY_ASSIGN(const auto response, as_result(brokers->pool().template ask<Response>(request)));
  return check_code(error_of(response.body), response.body.error_message);
}

Result<void> add_controller(const Arguments& arguments, Streams streams) {
  const std::string file = arguments.value_or("command-config", "");
  if (file.empty()) {
    return input_error("--command-config must name the new controller's file");
  }
  const server::ServerPlan plan =
      server::plan_server(server::read_node_settings({.file = file, .environment = environment()}));
  if (!plan.has_layout) return as_problem(first_errors(plan.findings));
  const server::NodeLayout& layout = plan.layout;
  if (!layout.is_controller) {
    return input_error(file + " has no controller in process.roles");
  }
  TRY_ASSIGN(auto directories, as_result(server::inspect_directories(layout)));
  const auto directory = Uuid::parse(directories[0].identity["directory.id"]);
  if (!directory.ok()) {
    return tool_error(directories[0].path + " is not formatted. Start the new controller first");
  }
  const server::Listener address{layout.controller_listener.name,
                                 server::controller_address(layout, plan.bootstrap.voters)};
  kafka::AddRaftVoterRequest request;
  request.cluster_id.reset();
  request.timeout_ms = kAddVoterTimeoutMs;
  request.voter_id = layout.id;
  request.voter_directory_id = *directory;
  auto& listener = request.listeners.emplace_back();
  listener.name = address.name;
  listener.host = address.endpoint.host;
  listener.port = address.endpoint.port;
  TRY(change_voters<kafka::AddRaftVoterResponse>(arguments, request));
  streams.out << (arguments.has("dry-run") ? "DRY RUN of adding" : "Added") << " controller "
              << layout.id << " with directory id " << *directory
              << " and endpoints: " << server::format_listeners({address}) << '\n';
  return {};
}

Result<void> remove_controller(const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const int64_t id, arguments.number_or("controller-id", -1));
  const auto directory = Uuid::parse(arguments.value_or("controller-directory-id", ""));
  if (id < 0 || id > INT32_MAX || !directory.ok()) {
    return input_error(
        "Give --controller-id and --controller-directory-id, as describe --status shows them");
  }
  kafka::RemoveRaftVoterRequest request;
  request.cluster_id.reset();
  request.voter_id = static_cast<int32_t>(id);
  request.voter_directory_id = *directory;
  TRY(change_voters<kafka::RemoveRaftVoterResponse>(arguments, request));
  streams.out << (arguments.has("dry-run") ? "DRY RUN of removing" : "Removed")
              << " KRaft controller " << id << " with directory id " << *directory << '\n';
  // A controller has no registration besides its place in the voter set.
  if (arguments.has("unregister")) {
    streams.out << (arguments.has("dry-run") ? "DRY RUN of unregistering" : "Unregistered")
                << " KRaft controller " << id << '\n';
  }
  return {};
}

}  // namespace

int quorum_tool(const std::vector<std::string>& words, Streams streams) {
  const bool adds = std::ranges::count(words, "add-controller") != 0;
  if (!adds && std::ranges::count(words, "remove-controller") == 0) {
    return metadata_quorum(words, streams);
  }
  const std::vector<Flag> flags = with_common({
      {"controller-id", Takes::kValue, "ID of the controller to remove (-i)"},
      {"i", Takes::kValue, "", "controller-id"},
      {"controller-directory-id", Takes::kValue, "Its directory ID (-d)"},
      {"d", Takes::kValue, "", "controller-directory-id"},
      {"unregister", Takes::kNothing, "Also unregister it, which removal always does"},
      {"dry-run", Takes::kNothing, "Only show the change"},
  });
  Invocation call(kQuorumChangePurpose, flags, streams);
  if (const auto code = call.read(words, /*commands=*/1)) return *code;
  if (!call.has("bootstrap-server")) return call.missing("bootstrap-server");
  const Result<void> outcome =
      adds ? add_controller(call, streams) : remove_controller(call, streams);
  return exit_code(outcome, streams.err);
}

}  // namespace barnabas::cli::kafka_tools
