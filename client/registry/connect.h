// Finds a schema registry, and decides which credentials it gets.

#pragma once

#include <functional>
#include <vector>

#include "client/kafka_admin/broker_pool.h"
#include "client/registry/registry_client.h"
#include "client/registry/settings.h"

namespace barnabas::client {

// The URLs that the brokers announce. It may stop at `enough` of them.
using DiscoverRegistries = std::function<Result<std::vector<web::Url>>(size_t enough)>;
// Asks the brokers of `pool` one by one (kafka/extensions/registry_address.h).
Result<std::vector<web::Url>> discover_registries(BrokerPool& pool,
                                                  const ConnectionSettings& cluster, size_t enough);

struct RegistryRoute {
  std::vector<RegistryServer> servers;
  RegistryLogin login;
  TlsSettings tls;
};

// The cluster's login and TLS settings go only to servers that its brokers announce. The login goes
// over http: only if the brokers get it in the clear too.
Result<RegistryRoute> route_to_registry(const RegistrySettings& settings,
                                        const ConnectionSettings& cluster,
                                        const DiscoverRegistries& discover);

// Uses `pool` only during the call, and only if the route depends on the brokers.
Result<RegistryClient> connect_registry(const RegistrySettings& settings,
                                        const ConnectionSettings& cluster, BrokerPool& pool,
                                        RegistryTiming timing);

// No URL was given, and no broker announces one.
Problem no_registry();
bool is_no_registry(const Problem& problem);

}  // namespace barnabas::client
