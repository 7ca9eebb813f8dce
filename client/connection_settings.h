// How to reach a cluster. Every client takes this struct and opens its connections in one place:
//
//   Kafka protocol   Connection::connect()   connection.cc
//   gRPC             GrpcController          admin_grpc.cc
//   librdkafka       open_kafka()            kafka_client.cc

#pragma once

#include <string>
#include <vector>

#include "common/sasl/settings.h"

namespace barnabas::client {

struct ConnectionSettings {
  std::string bootstrap = {};                 // brokers, as "HOST:PORT,..."
  std::vector<std::string> controllers = {};  // HOST:PORT each
  std::string client_id = "barnabas-cli";     // Kafka's client.id
  sasl::ClientSettings sasl = {};
};

}  // namespace barnabas::client
