// kafka-cluster: the cluster's id, its brokers' addresses, and a broker that will not come back.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/kafka_tools/api_versions_text.h"
#include "cli/kafka_tools/framework/setting.h"
#include "kafka/messages/describe_cluster.h"
#include "kafka/messages/unregister_broker.h"
#include "kafka/messages/unregister_controller.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr char kClusterPurpose[] =
    "Manage the cluster: cluster-id, list-endpoints [--include-fenced-brokers], api-versions, "
    "unregister --id N, or unregister-controller --id N.";

Result<client::Received<kafka::DescribeClusterResponse>> ask(WireCluster& cluster, bool fenced) {
  kafka::DescribeClusterRequest request;
  request.include_fenced_brokers = fenced;
  TRY_ASSIGN(auto answer, as_result(cluster.pool().ask<kafka::DescribeClusterResponse>(request)));
  TRY(check_code(error_of(answer.body), answer.body.error_message));
  return answer;
}

Result<void> print_id(WireCluster& cluster, Streams streams) {
  TRY_ASSIGN(const auto answer, ask(cluster, false));
  streams.out << "Cluster ID: " << answer.body.cluster_id << '\n';
  return {};
}

Result<void> list_endpoints(WireCluster& cluster, bool fenced, Streams streams) {
  TRY_ASSIGN(const auto answer, ask(cluster, fenced));
  const auto& brokers = answer.body.brokers;
  // The columns are as wide as the longest entry, whatever stands above them.
  size_t host = brokers.empty() ? 100 : 0;
  size_t rack = 0;
  for (const auto& broker : brokers) {
    host = std::max(host, broker.host.size());
    rack = std::max(rack, broker.rack.value_or("").size());
  }
  if (rack == 0) rack = 10;
  const auto row = [&](const auto& id, std::string_view name, const auto& port,
                       std::string_view place, std::string_view state, std::string_view type) {
    streams.out << pad(absl::StrCat(id), 10) << ' ' << pad(name, host) << ' '
                << pad(absl::StrCat(port), 10) << ' ' << pad(place, rack) << ' ' << pad(state, 10)
                << ' ' << pad(type, 15) << '\n';
  };
  row("ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE");
  for (const auto& broker : brokers) {
    row(broker.broker_id, broker.host, broker.port, broker.rack.value_or("null"),
        broker.is_fenced ? "fenced" : "unfenced", "broker");
  }
  return {};
}

Result<void> unregister(WireCluster& cluster, int32_t id, Streams streams) {
  kafka::UnregisterBrokerRequest request;
  request.broker_id = id;
  TRY_ASSIGN(const auto answer,
             as_result(cluster.pool().ask<kafka::UnregisterBrokerResponse>(request)));
  TRY(check_code(error_of(answer.body), answer.body.error_message));
  streams.out << "Broker " << id << " is no longer registered.\n";
  return {};
}

Result<void> unregister_controller(WireCluster& cluster, int32_t id, Streams streams) {
  kafka::UnregisterControllerRequest request;
  request.controller_id = id;
  TRY_ASSIGN(const auto answer,
             as_result(cluster.pool().ask<kafka::UnregisterControllerResponse>(request)));
  TRY(check_code(error_of(answer.body), answer.body.error_message));
  streams.out << "Controller " << id << " is no longer registered.\n";
  return {};
}

Result<void> run_cluster(const std::string& command, const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const auto id, arguments.narrow_or<int32_t>("id", -1));
  TRY_ASSIGN(const auto cluster, find_cluster(arguments));
  if (command == "cluster-id") return print_id(*cluster, streams);
  if (command == "unregister") return unregister(*cluster, id, streams);
  if (command == "unregister-controller") return unregister_controller(*cluster, id, streams);
  if (command == "api-versions") return print_api_versions(*cluster, streams.out);
  return list_endpoints(*cluster, arguments.has("include-fenced-brokers"), streams);
}

}  // namespace

int cluster(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = with_common({
      {"config", Takes::kValue, "", "command-config"},
      {"c", Takes::kValue, "", "command-config"},
      {"id", Takes::kValue, "Node ID (with unregister and unregister-controller)"},
      {"i", Takes::kValue, "", "id"},
      {"include-fenced-brokers", Takes::kNothing, "Include fenced brokers (with list-endpoints)"},
  });
  Invocation call(kClusterPurpose, flags, streams);
  if (const auto code = call.read(words, /*commands=*/1)) return *code;
  const std::string command = call.command();
  const bool needs_id = command == "unregister" || command == "unregister-controller";
  if (!needs_id && command != "cluster-id" && command != "list-endpoints" &&
      command != "api-versions") {
    return call.misuse(absl::StrCat("invalid choice: '", command, "'"));
  }
  if (!call.has("bootstrap-server")) return call.misuse("Please specify --bootstrap-server.");
  if (needs_id && !call.has("id")) {
    return call.misuse("argument --id/-i is required");
  }
  return exit_code(run_cluster(command, call, streams), streams.err);
}

}  // namespace barnabas::cli::kafka_tools
