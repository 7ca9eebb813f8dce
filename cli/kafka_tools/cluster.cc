// kafka-cluster: the cluster's id, its brokers' addresses, and a broker that will not come back.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/kafka_tools/framework/setting.h"
#include "kafka/messages/describe_cluster.h"
#include "kafka/messages/unregister_broker.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr char kClusterPurpose[] =
    "Manage the cluster: cluster-id, list-endpoints [--include-fenced-brokers], or unregister --id "
    "N.";

absl::StatusOr<client::Received<kafka::DescribeClusterResponse>> ask(WireCluster& cluster,
                                                                     bool fenced) {
  kafka::DescribeClusterRequest request;
  request.include_fenced_brokers = fenced;
  auto answer = cluster.pool().ask<kafka::DescribeClusterResponse>(request);
  if (answer.ok() && answer->body.error_code != 0) {
    return absl::UnavailableError(exception(answer->body.error_code, answer->body.error_message));
  }
  return answer;
}

absl::Status print_id(WireCluster& cluster, Streams streams) {
  const auto answer = ask(cluster, false);
  if (!answer.ok()) return answer.status();
  streams.out << "Cluster ID: " << answer->body.cluster_id << '\n';
  return absl::OkStatus();
}

absl::Status list_endpoints(WireCluster& cluster, bool fenced, Streams streams) {
  const auto answer = ask(cluster, fenced);
  if (!answer.ok()) return answer.status();
  const auto& brokers = answer->body.brokers;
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
  return absl::OkStatus();
}

absl::Status unregister(WireCluster& cluster, int64_t id, Streams streams) {
  kafka::UnregisterBrokerRequest request;
  request.broker_id = static_cast<int32_t>(id);
  const auto answer = cluster.pool().ask<kafka::UnregisterBrokerResponse>(request);
  if (!answer.ok()) return answer.status();
  if (answer->body.error_code != 0) {
    return absl::InternalError(exception(answer->body.error_code, answer->body.error_message));
  }
  streams.out << "Broker " << id << " is no longer registered.\n";
  return absl::OkStatus();
}

absl::Status run_cluster(const std::string& command, const Arguments& arguments, Streams streams) {
  const auto id = arguments.number_or("id", -1);
  if (!id.ok()) return id.status();
  if (*id != static_cast<int32_t>(*id)) {
    return absl::InvalidArgumentError(absl::StrCat("could not convert '", *id, "' to Integer"));
  }
  const auto cluster = find_cluster(arguments);
  if (!cluster.ok()) return cluster.status();
  if (command == "cluster-id") return print_id(**cluster, streams);
  if (command == "unregister") return unregister(**cluster, *id, streams);
  return list_endpoints(**cluster, arguments.has("include-fenced-brokers"), streams);
}

}  // namespace

int cluster(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = with_common({
      {"config", Takes::kValue, "", "command-config"},
      {"c", Takes::kValue, "", "command-config"},
      {"id", Takes::kValue, "Broker ID (with unregister)"},
      {"i", Takes::kValue, "", "id"},
      {"include-fenced-brokers", Takes::kNothing, "Include fenced brokers (with list-endpoints)"},
  });
  const auto arguments = Arguments::parse(flags, words);
  if (const auto code = settle(arguments, flags, kClusterPurpose, streams, 1)) return *code;
  const std::string command = arguments->rest().empty() ? "" : arguments->rest()[0];
  if (command != "cluster-id" && command != "list-endpoints" && command != "unregister") {
    return misuse(streams, absl::StrCat("invalid choice: '", command, "'"), kClusterPurpose, flags);
  }
  if (!arguments->has("bootstrap-server")) {
    return misuse(streams, "Please specify --bootstrap-server.", kClusterPurpose, flags);
  }
  if (command == "unregister" && !arguments->has("id")) {
    return misuse(streams, "argument --id/-i is required", kClusterPurpose, flags);
  }
  const absl::Status status = run_cluster(command, *arguments, streams);
  if (status.ok()) return 0;
  streams.err << status.message() << '\n';
  return 1;
}

}  // namespace barnabas::cli::kafka_tools
