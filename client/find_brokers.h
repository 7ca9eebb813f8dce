// Asks the controllers for their cluster and its brokers.

#pragma once

#include <optional>
#include <string>

#include "client/admin_client.h"
#include "client/connection/cluster_pin.h"

namespace barnabas::client {

// Gives `pin`, which `client` uses, the controllers' cluster, unless it has one already.
// `checks_registry` changes only the advice.
Result<void> identify_cluster(const ClusterPin& pin, AdminClient& client, Milliseconds limit,
                              bool checks_registry = false);

// "HOST:PORT,..." of the running brokers.
Result<std::string> find_brokers(AdminClient& client);

// "NAME://HOST:PORT" without the listener name.
std::string without_name(const std::string& listener);
// HOST:PORT of the broker's first listener, or "-".
std::string address_of(const proto::BrokerView& broker);

}  // namespace barnabas::client
