#include "console/quorum_watch.h"

#include <algorithm>
#include <utility>

#include "client/admin_grpc.h"
#include "client/connection/addresses.h"
#include "client/find_brokers.h"

namespace barnabas::console {

client::Result<void> QuorumWatch::probe(client::AdminClient& controllers,
                                        client::Milliseconds limit) {
  proto::AdminRequest request;
  request.mutable_describe_configs();  // of no resource, which needs no ACL
  const auto answer = controllers.call(std::move(request), "reach the active controller", limit);
  // A refusal concerns one user only.
  if (!answer && answer.error().exit == client::ExitCode::kUnauthorised) return {};
  const MutexLock lock(mutex_);
  last_probe_ = answer.transform([](const auto&) {});
  probed_ = system_clock().now();
  return last_probe_;
}

client::Result<void> QuorumWatch::recent_probe() {
  const MutexLock lock(mutex_);
  if (system_clock().now() - probed_ >= kOutageMemory) return {};
  return last_probe_;
}

client::Result<std::string> QuorumWatch::find_brokers(client::AdminClient& controllers,
                                                      const client::Result<void>& quorum) {
  auto found = quorum.and_then([&] { return client::find_brokers(controllers); });
  const MutexLock lock(mutex_);
  if (found) brokers_ = found.value();
  if (found || found.error().exit == client::ExitCode::kPrecondition) return found;
  if (!brokers_.empty()) return brokers_;
  client::Problem problem = found.error();
  problem.next += "; with --bootstrap HOST:PORT, the console discovers the brokers";
  return problem;
}

void QuorumWatch::remember_brokers(std::vector<client::Node> nodes) {
  const MutexLock lock(mutex_);
  if (!nodes.empty()) advertised_ = std::move(nodes);
}

client::ConnectionSettings QuorumWatch::with_known_brokers(client::ConnectionSettings settings) {
  const std::vector<std::string> given = client::split_addresses(settings.bootstrap);
  if (given.empty()) return settings;
  const MutexLock lock(mutex_);
  for (const client::Node& node : advertised_) {
    if (std::ranges::count(given, node.endpoint) == 0) settings.bootstrap += "," + node.endpoint;
  }
  return settings;
}

client::AdminClient disconnected_controllers(const client::Problem& outage) {
  struct Refusing final : client::Controller {
    Reply call(const proto::AdminRequest&, client::Milliseconds) override {
      return {Outcome::kRefused, {}, ""};
    }
  };
  client::AdminClient controllers(
      {"none"}, [](const std::string&) { return std::make_unique<Refusing>(); },
      client::real_patience(), "", client::Milliseconds(10));
  controllers.diagnose_with([outage](const std::string&, const std::string& tried) {
    client::Problem problem = outage;
    problem.tried = tried;
    return problem;
  });
  return controllers;
}

}  // namespace barnabas::console
