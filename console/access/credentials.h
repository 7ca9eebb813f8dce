// Makes the console act with each user's credentials, and never with its operator's.

#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/admin_client.h"
#include "client/connection/connection_settings.h"
#include "client/kafka_admin/cluster_port.h"

namespace barnabas::console {

// Adds the protocol, the SASL mechanism and the trust store of client `properties` to `addresses`.
// Drops user names, passwords, tokens and client certificates. A problem if the cluster is secured
// and could not apply each user's ACLs with these settings.
client::Result<client::ConnectionSettings> without_credentials(
    client::ConnectionSettings addresses,
    std::vector<std::pair<std::string, std::string>> properties);

inline bool needs_login(const client::ConnectionSettings& settings) {
  return settings.sasl.mechanism.has_value();
}

// Decides once whether clients with these settings reach the controllers directly or through a
// broker. check_login() holds only for the route that it took: brokers may enforce ACLs that the
// controllers do not.
void pin_route(client::ConnectionSettings& settings, client::Milliseconds timeout);

// Checks the credentials of these clients. On the direct route, also refuses them if only the
// brokers enforce ACLs, because every user could then change anything through the controllers.
client::Result<void> check_login(client::AdminClient& controllers, client::ClusterPort& brokers);

// Whether a broker or controller rejected the user name or password.
bool is_rejected_login(const client::Problem& problem);

}  // namespace barnabas::console
