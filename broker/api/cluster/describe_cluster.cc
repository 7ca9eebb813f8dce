// DescribeCluster (60): the brokers as this client can reach them.

#include "kafka/messages/describe_cluster.h"

#include <deque>
#include <string>
#include <utility>

#include "broker/api/access_of.h"
#include "broker/api/addresses.h"
#include "broker/api/cluster/admin_relay.h"
#include "broker/api/cluster/list_clients.h"
#include "broker/api/cluster/relay_to_source.h"
#include "broker/api/table.h"
#include "kafka/extensions/admin_relay.h"
#include "kafka/extensions/client_list.h"
#include "kafka/extensions/registry_address.h"
#include "kafka/extensions/source_relay.h"

namespace barnabas::api {
namespace {

constexpr int8_t kBrokers = 1;
constexpr int8_t kControllers = 2;

std::string registry_url(const metadata::Image& image, const ConnectionFacts& connection,
                         const Options& options) {
  Endpoint at = *options.registry.listener;
  const metadata::BrokerImage* self = image.broker(options.self);
  if (at.host.empty() || at.host == "0.0.0.0" || at.host == "::" ||
      at.host == connection.local.host) {
    const auto told =
        self == nullptr ? std::nullopt : address_for(image, *self, connection, options);
    at.host = told.value_or(connection.local).host;
  }
  return (uses_tls(options.registry.protocol) ? "https://" : "http://") + to_string(at);
}

}  // namespace

void handle_describe_cluster(Services& services, Request request, Responder responder) {
  kafka::DescribeClusterRequest message;
  if (!decode(request, message, responder)) return;
  kafka::DescribeClusterResponse response;
  if (const auto query = kafka::client_list_bytes(message.unknown_tags)) {
    const std::string clients = list_clients(services, request, *query);
    response.unknown_tags.add({kafka::kClientListTag, clients});
    return responder.send(response, 0, clients.size() + 64);
  }
  if (const auto call = kafka::source_relay_bytes(message.unknown_tags)) {
    return relay_to_source(services, request, *call, std::move(responder));
  }
  if (const auto relayed = kafka::relayed_bytes(message.unknown_tags)) {
    if (!relayed->empty()) {
      return relay_admin_request(services, request, *relayed, std::move(responder));
    }
    response.unknown_tags.add({kafka::kAdminRelayTag, {}});
  }
  if (message.endpoint_type == kControllers) {
    return responder.send_error<kafka::DescribeClusterResponse>(
        kafka::ErrorCode::kMismatchedEndpointType,
        "this is a broker's listener: ask for brokers, or ask a controller");
  }
  if (message.endpoint_type != kBrokers) {
    return responder.send_error<kafka::DescribeClusterResponse>(
        kafka::ErrorCode::kUnsupportedEndpointType,
        "the endpoint type can be 1 (brokers) or 2 (controllers)");
  }
  response.cluster_id = services.options.cluster_id;
  if (message.include_cluster_authorized_operations) {
    response.cluster_authorized_operations =
        cluster_operations(access_of(services, *request.connection, "DescribeCluster"));
  }
  std::deque<std::string> texts;
  services.session.with_image([&](const metadata::Image& image) {
    if (services.options.registry.listener && kafka::registry_address(message.unknown_tags)) {
      response.unknown_tags.add(
          {kafka::kRegistryAddressTag,
           texts.emplace_back(registry_url(image, *request.connection, services.options))});
    }
    response.controller_id = stand_in_controller(image).value();
    for (const auto& [id, broker] : image.brokers()) {
      if (broker.fenced && !message.include_fenced_brokers) continue;
      const auto address = address_for(image, broker, *request.connection, services.options);
      if (!address.has_value()) continue;
      auto& out = response.brokers.emplace_back();
      out.broker_id = id.value();
      out.host = texts.emplace_back(address->host);
      out.port = address->port;
      if (!broker.rack.empty()) out.rack = texts.emplace_back(broker.rack);
      if (request.version >= 2) out.is_fenced = broker.fenced;
    }
  });
  responder.send(response);
}

}  // namespace barnabas::api
