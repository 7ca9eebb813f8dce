// The production shape of a simulated cluster, without TLS. Nodes log in with PLAIN, at brokers and
// at controllers. ACLs deny by default, and the brokers' files have the topic defaults. Kafka
// clients are User:ANONYMOUS, with quotas. On the cluster they may only alter settings.

#pragma once

#include <string>
#include <vector>

#include "broker/config/config.h"
#include "proto/admin.pb.h"

namespace barnabas::simulation {

inline constexpr char kOperator[] = "User:operator";  // a super user

AuthorizerConfig secure_authorizer();
sasl::Login node_login();
sasl::ServerSettings login_settings(const std::string& listener);

// Beside the clients' listener.
inline Endpoint broker_endpoint(const Endpoint& clients) {
  return {clients.host, static_cast<uint16_t>(clients.port + 1)};
}
// `config` has its listener for clients.
void make_secure(broker::BrokerConfig& config);

// The requests with which an operator admits the clients.
std::vector<proto::AdminRequest> client_grants(bool moves_replicas);

}  // namespace barnabas::simulation
