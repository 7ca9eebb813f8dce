// Gets bootstrap addresses from the controllers.

#pragma once

#include <string>

#include "client/admin_client.h"

namespace barnabas::client {

// "HOST:PORT,..." of the running brokers.
Result<std::string> find_brokers(AdminClient& client);

// "NAME://HOST:PORT" without the listener name.
std::string without_name(const std::string& listener);
// HOST:PORT of the broker's first listener, or "-".
std::string address_of(const proto::BrokerView& broker);

}  // namespace barnabas::client
