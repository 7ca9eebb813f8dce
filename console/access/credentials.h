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

// Checks the credentials of these clients. Also refuses them if only the brokers enforce ACLs,
// because the console would then let every user change anything through the controllers.
std::optional<client::Problem> check_login(client::AdminClient& controllers,
                                           client::ClusterPort& brokers);

// Whether a broker or controller rejected the user name or password.
bool is_rejected_login(const client::Problem& problem);

}  // namespace barnabas::console
