// `barnabas dev --secure`: TLS, SASL and ACLs on every port, and a super user with a random
// password.
//
//   DIR/tls/                          the CA and the nodes' key stores
//   DIR/clients/client.properties     for Java clients and Kafka's tools
//   DIR/clients/kcat.conf             for kcat and librdkafka
//   DIR/clients/barnabas.properties   for barnabas

#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/commands/dev/dev_plan.h"
#include "common/config/properties.h"

namespace barnabas::cli {

// Creates the certificates that are missing.
absl::Status create_dev_certificates(const DevPlan& plan);
// `node` is "broker-1" or "controller-1".
void add_dev_security(const DevPlan& plan, const std::string& node, Properties& properties);

// For a cluster that serves: stores the user, waits until every broker knows it, and writes the
// clients' files. The password of an earlier run is kept. Blocks.
Result<void> admit_dev_admin(const DevPlan& plan);

// The environment variables that name the clients' files.
std::vector<std::pair<std::string, std::string>> dev_client_variables(const DevPlan& plan);

}  // namespace barnabas::cli
