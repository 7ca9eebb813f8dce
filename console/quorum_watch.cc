#include "console/quorum_watch.h"

#include <algorithm>
#include <utility>

#include "client/admin_grpc.h"
#include "client/connection/addresses.h"
#include "client/find_brokers.h"

namespace barnabas::console {

std::optional<client::Problem> QuorumWatch::probe(client::AdminClient& controllers,
                                                  client::Milliseconds limit) {
  proto::AdminRequest request;
  request.mutable_describe_configs();  // of no resource, which needs no ACL
  const auto answer = controllers.call(std::move(request), "reach the active controller", limit);
  // A refusal concerns one user only.
  if (!answer.ok() && answer.problem().exit == client::ExitCode::kUnauthorised) return std::nullopt;
  const MutexLock lock(mutex_);
  outage_ = answer.ok() ? std::nullopt : std::optional(answer.problem());
  probed_ = system_clock().now();
  return outage_;
}

std::optional<client::Problem> QuorumWatch::recent_outage() {
  const MutexLock lock(mutex_);
  return outage_ && system_clock().now() - probed_ < kOutageMemory ? outage_ : std::nullopt;
}

client::Result<std::string> QuorumWatch::find_brokers(
    client::AdminClient& controllers, const std::optional<client::Problem>& outage) {
  auto found = outage ? *outage : client::find_brokers(controllers);
  const MutexLock lock(mutex_);
  if (found.ok()) brokers_ = found.value();
  if (found.ok() || found.problem().exit == client::ExitCode::kPrecondition) return found;
  if (!brokers_.empty()) return brokers_;
  client::Problem problem = found.problem();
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
