// Asks every broker for its clients (kafka/extensions/client_list.h).

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/clients/activity.h"
#include "client/kafka_admin/broker_pool.h"

namespace barnabas::client {

// Each filter that is set must match exactly.
struct ClientQuery {
  std::optional<std::string> user = {};
  std::optional<std::string> client_id = {};
  std::optional<std::string> host = {};
  // Leaves out a client's activity on the brokers where it has not used the topic.
  std::optional<std::string> topic = {};
  std::vector<std::string> metric_prefixes = {};  // "" matches all
};

// Each broker gets the pool's whole timeout. A broker that fails is a gap in the list. The result
// is a problem if no broker lists its clients, or if the first one to respond denies access.
Result<ClientList> ask_for_clients(BrokerPool& pool, const ClientQuery& query);

// For a query with a client id that has matched nothing.
Problem no_such_client(const std::string& client_id, const ClientList& list);

}  // namespace barnabas::client
