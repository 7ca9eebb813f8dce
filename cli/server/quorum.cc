#include "cli/server/quorum.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>

#include "broker/config/host_facts.h"
#include "client/admin_grpc.h"
#include "common/net/socket_address.h"
#include "common/tls/context.h"

namespace barnabas::cli::server {
namespace {

// Bounds the name lookups. A controller that does not respond is given up much sooner.
constexpr client::Milliseconds kQuorumQueryTimeout{30'000};

bool is_wildcard(const std::string& host) {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

std::set<std::string> resolve_host(const Endpoint& endpoint) {
  if (const auto numeric = numeric_address(endpoint)) return {numeric->endpoint().host};
  std::set<std::string> hosts;
  for (const SocketAddress& address :
       look_up_addresses(endpoint).value_or(std::vector<SocketAddress>())) {
    hosts.insert(address.endpoint().host);
  }
  return hosts;
}

bool is_this_controller(const Endpoint& server, const NodeLayout& layout) {
  const Endpoint& bound = layout.controller_listener.endpoint;
  if (server.port != bound.port) return false;
  if (server == bound || server == layout.controller_advertised) return true;
  std::set<std::string> own;
  if (is_wildcard(bound.host)) {
    const broker::HostFacts host = broker::read_host_facts();
    if (server.host == host.name) return true;
    own = {"127.0.0.1", "::1"};
    for (const broker::InterfaceAddress& interface : host.interfaces) own.insert(interface.host);
  } else {
    own = resolve_host(bound);
  }
  const std::set<std::string> addresses = resolve_host(server);
  return !addresses.empty() && std::ranges::includes(own, addresses);
}

}  // namespace

Endpoint controller_address(const NodeLayout& layout, const controller::VoterAddresses& known) {
  if (layout.controller_advertised.has_value()) return *layout.controller_advertised;
  const Endpoint& bound = layout.controller_listener.endpoint;
  if (!is_wildcard(bound.host)) return bound;
  const auto own = known.find(ControllerId{layout.id});
  if (own != known.end() && own->second.port == bound.port) return own->second;
  for (const Endpoint& server : layout.bootstrap_servers) {
    if (is_this_controller(server, layout)) return server;
  }
  return {broker::read_host_facts().name, bound.port};
}

controller::VoterAddresses choose_voters(const NodeLayout& layout,
                                         const controller::Bootstrap& stored) {
  if (!layout.static_voters.empty()) return layout.static_voters;
  const ControllerId self{layout.id};
  controller::VoterAddresses voters = stored.voters;
  if (voters.empty()) {
    if (stored.joins) return {};
    voters = layout.initial_controllers;
    const bool founds = voters.empty()
                            ? std::ranges::all_of(layout.bootstrap_servers,
                                                  [&](const Endpoint& server) {
                                                    return is_this_controller(server, layout);
                                                  })
                            : voters.contains(self);
    if (!founds) return {};
  }
  const Endpoint address = controller_address(layout, voters);
  voters[self] = address;
  return voters;
}

absl::StatusOr<controller::VoterAddresses> ask_for_voters(
    const NodeLayout& layout, const controller::ControllerConfig& config) {
  client::ConnectionSettings settings;
  for (const Endpoint& server : layout.bootstrap_servers) {
    settings.controllers.push_back(to_string(server));
  }
  const tls::NodeName self{tls::Role::kController, config.node.value()};
  if (config.login.has_value() &&
      !(config.tls.has_value() && tls::Context::names_node(*config.tls, self))) {
    settings.protocol =
        config.tls.has_value() ? SecurityProtocol::kSaslSsl : SecurityProtocol::kSaslPlaintext;
    settings.controller_protocol = settings.protocol;
    settings.sasl = {config.login->mechanism, config.login->user, config.login->password};
    settings.tls = config.tls.value_or(TlsSettings{});
    if (settings.tls.client_auth != ClientAuth::kRequired) settings.tls.keystore = {};
  } else if (config.dials_tls && config.tls.has_value()) {
    settings.protocol = SecurityProtocol::kSsl;
    settings.tls = *config.tls;
    // The response only names addresses. Raft checks the identity of each peer.
    settings.tls.verify_host = false;
  }
  client::AdminClient controllers = client::connect_controllers(settings, kQuorumQueryTimeout);
  proto::AdminRequest request;
  request.mutable_describe_quorum();
  std::vector<std::string> failures;
  for (const Endpoint& server : layout.bootstrap_servers) {
    const auto response = controllers.call_any(request, "find the quorum", to_string(server));
    if (!response) {
      failures.push_back(response.error().came_back);
      continue;
    }
    const proto::DescribeQuorumAnswer& quorum = response.value().describe_quorum();
    controller::VoterAddresses voters;
    for (const proto::VoterView& voter : quorum.voters()) {
      const absl::StatusOr<Endpoint> endpoint = parse_endpoint(voter.endpoint());
      if (voter.id() == quorum.answered_by()) {
        voters[ControllerId{voter.id()}] = server;
      } else if (endpoint.ok() && endpoint->port != 0) {
        voters[ControllerId{voter.id()}] = *endpoint;
      }
    }
    voters[config.node] = controller_address(layout, {});
    // With no other voter, this controller would found a second cluster.
    if (!quorum.cluster_id().empty() && voters.size() > 1) return voters;
    failures.push_back(absl::StrCat(to_string(server), " does not know the quorum yet"));
  }
  return absl::UnavailableError(absl::StrJoin(failures, "; "));
}

}  // namespace barnabas::cli::server
