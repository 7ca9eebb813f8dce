#include "client/find_brokers.h"

#include <absl/strings/str_cat.h>

#include "client/connection/connection_settings.h"
#include "kafka/errors.h"

namespace barnabas::client {

std::string without_name(const std::string& listener) {
  const size_t scheme = listener.find("://");
  return scheme == std::string::npos ? listener : listener.substr(scheme + 3);
}

std::string address_of(const proto::BrokerView& broker) {
  return broker.listeners().empty() ? "-" : without_name(broker.listeners(0));
}

Result<void> identify_cluster(const ClusterPin& pin, AdminClient& client, Milliseconds limit,
                              bool checks_registry) {
  if (!pin.id().empty()) return {};
  proto::AdminRequest request;
  request.mutable_describe_configs();  // needs no ACL, and any response names the cluster
  const auto answer = client.call(std::move(request), "identify the cluster", limit,
                                  [&] { return !pin.id().empty(); });
  if (answer || !pin.id().empty()) return {};
  Problem problem = answer.error();
  if (problem.exit == ExitCode::kTimedOut) {
    problem.exit = ExitCode::kUnreachable;
    problem.cause = "no controller responds; nothing was sent to a broker";
  }
  if (problem.exit == ExitCode::kUnreachable) {
    problem.next =
        checks_registry ? kNameBrokersAndRegistry : "--bootstrap BROKER:PORT needs no controller";
  }
  return problem;
}

Result<std::string> find_brokers(AdminClient& client) {
  const std::string tried = "ask the controllers where the brokers are";
  if (const Relay* relay = client.relay()) return relay->bootstrap();
  const auto answer = client.describe_cluster(tried);
  if (!answer) {
    Problem problem = answer.error();
    if (problem.error_code == ErrorCode::kClusterAuthorizationFailed) {
      if (client.has_guessed_endpoints()) return std::string(kDefaultBootstrap);
      problem.next = "--bootstrap BROKER:PORT, which needs no ACL on the cluster";
    }
    return problem;
  }
  std::string found;
  for (const proto::BrokerView& broker : answer.value().brokers()) {
    if (broker.state() != "running" || broker.listeners().empty()) continue;
    const std::string address = address_of(broker);
    // A broker that listens everywhere registers no host: it is where its controller is.
    absl::StrAppend(&found, found.empty() ? "" : ",", address.front() == ':' ? "localhost" : "",
                    address);
    // Where the one that it registered leads nowhere, this is how it is mended.
    for (const std::string& told : broker.advertised()) {
      absl::StrAppend(&found, ",", without_name(told));
    }
  }
  if (!found.empty()) return found;
  return Problem{ExitCode::kPrecondition, tried, "no broker is running",
                 "brokers have not been started, or are still starting", "barnabas status"};
}

}  // namespace barnabas::client
