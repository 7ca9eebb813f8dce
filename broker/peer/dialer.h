// How a KafkaClient connects. TLS is part of the transport.

#pragma once

#include <map>
#include <memory>
#include <string>

#include "common/transport.h"

namespace barnabas {
class Conditions;
namespace sasl {
struct Login;
}
}  // namespace barnabas

namespace barnabas::peer {

struct Dialer {
  Dialer(Transport& over) : transport(over) {}

  Transport& transport;
  std::shared_ptr<const sasl::Login> login = nullptr;  // null: no SASL
  std::map<std::string, std::string> extensions = {};  // of an OAUTHBEARER login
  // Whether to send ApiVersions first, as a login always does. Within a cluster metadata.version
  // decides the versions, and a failover saves that round trip.
  bool negotiates = false;
  // Within a cluster: each connection soon shows that it is a broker's (client_ids.h).
  bool greets = false;
  std::shared_ptr<Conditions> conditions = nullptr;  // gets replication_impossible; may be null
};

}  // namespace barnabas::peer
